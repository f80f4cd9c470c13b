/// Parsers for what people type: configuration files, addresses and sizes.
@NullMarked
@InternalApi
package io.leasehold.rdma.text;

import io.leasehold.rdma.internal.shared.InternalApi;
import org.jspecify.annotations.NullMarked;
