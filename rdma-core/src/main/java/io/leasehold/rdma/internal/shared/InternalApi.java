package io.leasehold.rdma.internal.shared;

/// Marks what is public only for the library's other modules. Its comment ends with the tag `@hidden`, so that the
/// Javadoc leaves it out. It may change in any release, unless 0.3.0 or an earlier one has it.
public @interface InternalApi {
}
