package io.leasehold.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.rdma.RdmaException;
import io.leasehold.rdma.ResourceCounts;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Relay;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// A session that can call on streams connects its data queue pairs for its first lease.
@Timeout(120)
final class FirstLeaseTest {
    private static final Duration LONG = Duration.ofSeconds(60);
    private static final SessionOptions PATIENT = SessionOptions.defaults().withTimeouts(LONG, LONG);
    private static final DeviceOptions TCP = DeviceOptions.soft().withLinks(Link.TCP);

    @AutoClose
    private final MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(1 << 20));

    private static LeaseRequest word(Session session) {
        return LeaseRequest.write(session.allocate(Long.BYTES), Long.BYTES, Duration.ofSeconds(30));
    }

    @ParameterizedTest
    @EnumSource(names = {"TCP", "SHARED_MEMORY"})
    void aSessionHasNoDataQueuePairBeforeItsFirstLease(Link link) {
        try (RdmaDevice device = RdmaDevice.open(DeviceOptions.soft().withLinks(link));
                Session session = Session.connect(device, node.address(), PATIENT)) {
            LeaseRequest request = word(session);
            session.batch().close();
            long before = session.roundTrips();
            Await.until(LONG, "two heartbeats have gone", () -> session.roundTrips() >= before + 2);
            assertThat(device.resources().queuePairs()).isEqualTo(1);

            try (Lease lease = session.acquire(request)) {
                assertThat(lease.fetchAndAdd(0, 1)).isZero();
            }
            assertThat(session.counts().recoveries()).isZero();
            assertThat(session.report().activity().recoveries()).isZero();
        }
    }

    @Test
    void aSessionWhoseRequestsHaveLessTimeThanAConnectionConnectsItAtOnce() {
        try (RdmaDevice device = RdmaDevice.open(TCP);
                Session _ = Session.connect(device, node.address(), PATIENT.withTimeouts(LONG, LONG.dividedBy(2)))) {
            assertThat(device.resources().queuePairs()).isEqualTo(2);
        }
    }

    @Test
    void asynchronousRequestsDoNotWaitForTheQueuePair_andKeepTheirOrder() throws Exception {
        try (Relay relay = new Relay(node.address().port());
                Session session = Session.connect(relay.address(), PATIENT.withDevice(TCP))) {
            LeaseRequest request = word(session).withPatience(LONG);
            relay.hold();
            CompletableFuture<Lease> first = session.acquireAsync(request);
            CompletableFuture<Lease> second = session.acquireAsync(request);
            assertThat(first).isNotDone();
            relay.restore();

            try (Lease lease = first.get()) {
                lease.fetchAndAdd(0, 7);
                assertThat(second).isNotDone();
            }
            try (Lease lease = second.get()) {
                assertThat(lease.fetchAndAdd(0, 0)).isEqualTo(7);
            }
        }
    }

    @Test
    void aRequestLearnsWhyThereIsNoQueuePair_andALaterOneSucceeds() {
        Duration brief = Duration.ofSeconds(2);
        try (RdmaDevice device = RdmaDevice.open(TCP.withMaxQueuePairs(2));
                Session session = Session.connect(device, node.address(), PATIENT.withTimeouts(brief, brief))) {
            LeaseRequest request = word(session);
            try (Session _ = Session.connect(device, node.address(), PATIENT)) {
                assertThatThrownBy(() -> session.acquire(request)).isInstanceOf(NodeUnavailableException.class)
                        .hasMessageContaining("no data queue pair").hasCauseInstanceOf(RdmaException.class);
            }
            try (Lease lease = session.acquire(request)) {
                assertThat(lease.fetchAndAdd(0, 1)).isZero();
            }
        }
    }

    @Test
    void closingEndsARequestThatWaitsForTheQueuePair_andLeavesNothing() {
        try (RdmaDevice device = RdmaDevice.open(TCP.withMaxQueuePairs(1))) {
            CompletableFuture<Lease> waiting;
            try (Session session = Session.connect(device, node.address(), PATIENT)) {
                waiting = session.acquireAsync(word(session));
            }
            assertThatThrownBy(waiting::join).hasCauseInstanceOf(IllegalStateException.class).hasMessageContaining("session is closed");
            Await.until(LONG, "the device holds nothing", () -> device.resources().equals(ResourceCounts.NONE));
        }
    }
}
