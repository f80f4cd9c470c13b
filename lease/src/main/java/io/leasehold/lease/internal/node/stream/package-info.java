/// The event loops that serve calls of the resident engine on streams.
package io.leasehold.lease.internal.node.stream;
