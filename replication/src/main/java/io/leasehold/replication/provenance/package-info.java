/// What keeps a copied or rewound data directory from being taken for its member.
@NullMarked
@InternalApi
package io.leasehold.replication.provenance;

import io.leasehold.rdma.internal.shared.InternalApi;
import org.jspecify.annotations.NullMarked;
