package io.leasehold.benchmarks.worker;

import io.leasehold.benchmarks.subject.SessionClient;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.LeaseRequest;
import io.leasehold.lease.RemoteAddress;
import io.leasehold.lease.Session;
import java.time.Duration;
import java.util.Set;
import java.util.stream.IntStream;

/// Acquires leases on `count` blocks, as `Protection.BLOCK` does, and leaves them to expire after a minute. Returns how many it got.
public record HoldLeases(int count) implements Task<Integer> {
    private static final long BLOCK_BYTES = 64;

    @Override
    public Integer perform(Workbench workbench) {
        Session session = workbench.client(SessionClient.class).session();
        RemoteAddress memory = session.allocate(count * BLOCK_BYTES);
        return session.acquireAll(IntStream.range(0, count).mapToObj(i -> LeaseRequest.of(memory.plus(i * BLOCK_BYTES), BLOCK_BYTES,
                Set.of(AccessRight.READ), LeaseMode.UNCHECKED, Duration.ofMinutes(1))).toList()).size();
    }
}
