/// The data directory.
@NullMarked
@InternalApi
package io.leasehold.replication.disk;

import io.leasehold.rdma.internal.shared.InternalApi;
import org.jspecify.annotations.NullMarked;
