/// Runs the code of object types, which users supply, so that its failures stay with one object.
@NullMarked
@InternalApi
package io.leasehold.replication.objects;

import io.leasehold.rdma.internal.shared.InternalApi;
import org.jspecify.annotations.NullMarked;
