/// What the log means. Nothing here depends on a node's clock, its randomness or its free memory, so all replicas agree.
@NullMarked
package io.leasehold.replication.state;

import org.jspecify.annotations.NullMarked;
