/// Parsers for what people type: configuration files, addresses and sizes.
@NullMarked
package io.leasehold.rdma.text;

import org.jspecify.annotations.NullMarked;
