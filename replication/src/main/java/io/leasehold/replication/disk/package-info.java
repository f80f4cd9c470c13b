/// The data directory.
@NullMarked
package io.leasehold.replication.disk;

import org.jspecify.annotations.NullMarked;
