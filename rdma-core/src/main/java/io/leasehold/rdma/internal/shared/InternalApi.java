package io.leasehold.rdma.internal.shared;

/// Marks what is public only for the library's other modules. It stays for compatibility, and the Javadoc leaves it out.
public @interface InternalApi {
}
