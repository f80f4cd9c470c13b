/// What the log means. Nothing here depends on a node's clock, its randomness or its free memory, so all replicas agree.
@NullMarked
@InternalApi
package io.leasehold.replication.state;

import io.leasehold.rdma.internal.shared.InternalApi;
import org.jspecify.annotations.NullMarked;
