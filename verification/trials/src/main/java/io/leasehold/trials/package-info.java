/// Programs that try to break a cluster of real processes.
@NullMarked
package io.leasehold.trials;

import org.jspecify.annotations.NullMarked;
