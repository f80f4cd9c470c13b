/// The command line of the soak, which is a plan of the rehearsal.
@NullMarked
package io.leasehold.trials.soak;

import org.jspecify.annotations.NullMarked;
