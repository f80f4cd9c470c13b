package io.leasehold.lease;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.leasehold.lease.internal.client.control.Departures;
import io.leasehold.rdma.Link;
import io.leasehold.testkit.Await;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// What a grant takes in requests, and in the node's heap.
@Timeout(90)
@Tag("system")
final class GrantCostTest {
    private static final Duration TERM = Duration.ofSeconds(30);
    private static final NodeOptions OPTIONS = NodeOptions.ofMemory(4 << 20);
    private static final int GRANTS = 1_000;

    @Test
    void unlikeLeasesTakeOneRequest() {
        try (MemoryNode node = MemoryNode.start(OPTIONS); Session session = Session.connect(node.address(), SessionOptions.defaults())) {
            RemoteAddress address = session.allocate(128);
            List<LeaseRequest> unlike = List.of(LeaseRequest.read(address, 64, TERM), LeaseRequest.write(address.plus(64), 64, TERM));

            assertThat(fewestRoundTrips(session, () -> session.relinquishAll(session.acquireAll(unlike)))).isEqualTo(2);
        }
    }

    @Test
    void aReleaseTravelsWithTheNextRequest_whichMayAskForItsRangeWithoutPatience() {
        try (MemoryNode node = MemoryNode.start(OPTIONS); Session session = Session.connect(node.address(), SessionOptions.defaults())) {
            LeaseRequest request = LeaseRequest.write(session.allocate(64), 64, TERM).withPatience(Duration.ZERO);

            assertThat(fewestRoundTrips(session, () -> session.acquire(request).relinquishLater())).isEqualTo(1);
            Await.until(TERM.dividedBy(2), "the last release has left by itself", () -> node.counts().leases() == 0);
        }
    }

    @Test
    void noRequestOvertakesAReleaseThatIsLeavingByItself() {
        try (MemoryNode node = MemoryNode.start(OPTIONS); Session session = Session.connect(node.address(), SessionOptions.defaults())) {
            LeaseRequest request = LeaseRequest.write(session.allocate(64), 64, TERM).withPatience(Duration.ZERO);
            Lease first = session.acquire(request);
            CompletableFuture<Lease> second = new CompletableFuture<>();
            // The timer asks for the deadline when it has decided to send the release.
            Departures departures = new Departures(session.core().control(), () -> {
                if (!second.isDone()) {
                    second.completeAsync(() -> session.acquire(request)).exceptionally(_ -> null).join();
                }
                return session.core().deadline();
            });
            session.core().control().takeRidersFrom(departures::takeRiders);

            departures.add(first.held.id());

            assertThat(second.join().isLive()).isTrue();
        }
    }

    @Test
    void aSessionWithManyLeasesStillForgetsThoseThatHaveExpired() {
        int many = 5_000;
        try (MemoryNode node = MemoryNode.start(OPTIONS.withLimits(4, 2 * many, 2 * many));
                Session session = Session.connect(node.address(), SessionOptions.defaults())) {
            RemoteAddress address = session.allocate(64);
            session.acquireAll(Collections.nCopies(many, LeaseRequest.read(address, 64, TERM)));
            session.acquire(LeaseRequest.read(address, 64, Duration.ofMillis(500)));

            Await.until(TERM, "only the long leases are left", () -> session.counts().leases() == many);
        }
    }

    /// Heartbeats and the timer of releases add a round trip now and then.
    private static long fewestRoundTrips(Session session, Runnable work) {
        long fewest = Long.MAX_VALUE;
        work.run();
        for (int i = 0; i < GRANTS; i++) {
            long before = session.roundTrips();
            work.run();
            work.run();
            fewest = Math.min(fewest, Math.ceilDiv(session.roundTrips() - before, 2));
        }
        return fewest;
    }

    @Tag("optimised")
    @ParameterizedTest
    @EnumSource(names = {"SHARED_MEMORY", "TCP"})
    void theThreadThatGrantsAllocatesNothing(Link link) {
        Set<Long> granting = ConcurrentHashMap.newKeySet();
        AccessPolicy witness = new AccessPolicy() {
            private volatile Thread last = Thread.currentThread();

            @Override
            public boolean allows(String principal, Target target, Set<AccessRight> rights) {
                if (!Thread.currentThread().equals(last)) {
                    last = Thread.currentThread();
                    granting.add(last.threadId());
                }
                return true;
            }

            @Override
            public boolean isConcurrent() {
                return true;
            }
        };
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        LongSupplier allocated =
                () -> Arrays.stream(threads.getThreadAllocatedBytes(granting.stream().mapToLong(id -> id).toArray())).sum();
        try (MemoryNode node = MemoryNode.start(OPTIONS.withDevice(OPTIONS.device().withLinks(link)).withPolicy(witness));
                Session session = Session.connect(node.address(), SessionOptions.defaults())) {
            LeaseRequest request = LeaseRequest.write(session.allocate(64), 64, TERM);
            // The same threads allocate for heartbeats, so a series must fit between two of those also on a busy machine.
            int series = GRANTS / 10;
            AtomicInteger clean = new AtomicInteger();
            Await.until(Duration.ofMinutes(1), "a thousand grants allocate less than a byte each", () -> {
                long before = allocated.getAsLong();
                for (int i = 0; i < series; i++) {
                    session.acquire(request).close();
                }
                return allocated.getAsLong() - before < series && clean.addAndGet(series) >= GRANTS;
            });
            assertThat(granting).isNotEmpty();
        }
    }
}
