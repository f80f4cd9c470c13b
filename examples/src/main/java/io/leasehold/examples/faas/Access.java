package io.leasehold.examples.faas;

import io.leasehold.lease.Lease;
import io.leasehold.lease.LeaseRequest;
import io.leasehold.lease.Session;

/// How a function reaches the node's memory. Functions are written against it so that a benchmark can run them with each protection.
@FunctionalInterface
public interface Access {
    Range open(LeaseRequest request);

    /// Acquires a lease for each range, and uses one-sided verbs.
    static Access leased(Session session) {
        return request -> Range.of(session.acquire(request));
    }

    /// Acquires a lease for each range, and sends each operation to the node's CPU.
    static Access byCalls(Session session) {
        return request -> Range.byCalls(session.acquire(request));
    }

    /// Acquires nothing. Only a node that allows [Session#unprotected()] serves it.
    static Access unprotected(Session session) {
        Lease all = session.unprotected();
        return request -> Range.within(all, request);
    }
}
