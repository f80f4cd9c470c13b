/// The TCP streams on which members call each other without sessions.
@NullMarked
@InternalApi
package io.leasehold.replication.stream;

import io.leasehold.rdma.internal.shared.InternalApi;
import org.jspecify.annotations.NullMarked;
