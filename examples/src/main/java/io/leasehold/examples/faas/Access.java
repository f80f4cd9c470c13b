package io.leasehold.examples.faas;

import io.leasehold.lease.Lease;
import io.leasehold.lease.LeaseRequest;
import io.leasehold.lease.Session;
import java.util.ArrayList;
import java.util.List;

/// How a function reaches the node's memory. Functions are written against it so that a benchmark can run them with each protection.
@FunctionalInterface
public interface Access {
    Range open(LeaseRequest request);

    /// Opens all ranges, or none.
    default List<Range> openAll(List<LeaseRequest> requests) {
        List<Range> ranges = new ArrayList<>(requests.size());
        try {
            requests.forEach(request -> ranges.add(open(request)));
            return ranges;
        } catch (RuntimeException e) {
            ranges.forEach(Range::close);
            throw e;
        }
    }

    /// Acquires and relinquishes a lease for each range, each with a request of its own, and uses one-sided verbs.
    static Access leased(Session session) {
        return request -> Range.of(session.acquire(request));
    }

    /// The same with fewer requests: ranges that are opened together take one round trip, and a release travels with the next request.
    static Access leasedTogether(Session session) {
        return new Access() {
            @Override
            public Range open(LeaseRequest request) {
                return Range.of(session.acquire(request), Lease::relinquishLater);
            }

            @Override
            public List<Range> openAll(List<LeaseRequest> requests) {
                List<Range> ranges = new ArrayList<>(requests.size());
                session.acquireAll(requests).forEach(lease -> ranges.add(Range.of(lease, Lease::relinquishLater)));
                return ranges;
            }
        };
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
