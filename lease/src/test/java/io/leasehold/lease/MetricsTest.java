package io.leasehold.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.internal.client.data.WorkChain.Kind;
import io.leasehold.testkit.Await;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// The meters of a node and of a session, at a real node.
@Timeout(120)
final class MetricsTest {
    private static final Duration LONG = Duration.ofSeconds(30);

    private final MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(16 << 20).withNode(4));
    private final Session session = Session.connect(node.address(), SessionOptions.defaults());
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

    @AfterEach
    void stop() {
        session.close();
        node.close();
    }

    private double gauge(String name, String... tags) {
        return registry.get("leasehold." + name).tags(tags).gauge().value();
    }

    private double counter(String name) {
        return registry.get("leasehold." + name).functionCounter().count();
    }

    @Test
    void aNodeShowsWhatItHasAndDoes() {
        new NodeMetrics(node).bindTo(registry);
        RemoteAddress at = session.allocate(1 << 20);
        Lease lease = session.acquireWrite(at, 64, LONG);
        assertThatThrownBy(() -> session.acquire(LeaseRequest.write(at, 64, LONG).withPatience(Duration.ZERO)))
                .isInstanceOf(LeaseConflictException.class);
        Await.until(LONG, "the numbers are of now", () -> counter("node.conflicts") == 1);
        assertThat(gauge("node.memory.total", "node", "4")).isEqualTo(16 << 20);
        assertThat(gauge("node.memory", "area", "session")).isEqualTo(1 << 20);
        assertThat(gauge("node.memory", "area", "free")).isEqualTo(15 << 20);
        assertThat(gauge("node.memory", "area", "named") + gauge("node.memory", "area", "heap")).isZero();
        assertThat(gauge("node.memory.quarantined")).isZero();
        assertThat(gauge("node.sessions")).isEqualTo(1);
        assertThat(gauge("node.leases")).isEqualTo(1);
        assertThat(gauge("node.leases.max")).isEqualTo(1 << 16);
        assertThat(gauge("node.keys")).isEqualTo(2);
        assertThat(counter("node.grants")).isEqualTo(1);
        lease.close();
        Await.until(LONG, "the end is seen", () -> counter("node.ends") == 1 && gauge("node.leases") == 0);
    }

    @Test
    void aClosedNodeIsNoNumber() {
        new NodeMetrics(node).bindTo(registry);
        node.close();
        Await.until(LONG, "the last report is too old", () -> Double.isNaN(gauge("node.sessions")));
    }

    @Test
    void aSessionShowsWhatItHoldsAndDoes() {
        new SessionMetrics(session, "s").bindTo(registry);
        RemoteAddress at = session.allocate(4096);
        Lease lease = session.acquireWrite(at, 64, LONG);
        lease.extend(Duration.ofSeconds(1));
        assertThatThrownBy(() -> session.acquire(LeaseRequest.write(at, 64, LONG).withPatience(Duration.ZERO)))
                .isInstanceOf(LeaseConflictException.class);
        assertThatThrownBy(() -> session.acquireAsync(LeaseRequest.write(at, 64, LONG).withPatience(Duration.ZERO)).join())
                .hasCauseInstanceOf(LeaseConflictException.class);
        long outside = session.core().remote(at.offset() + 64);
        assertThatThrownBy(() -> session.core().operations().atomic(Kind.FETCH_AND_ADD, lease.held, outside, 1, 0))
                .isInstanceOf(AccessDeniedException.class);
        assertThat(lease.fetchAndAdd(0, 1)).isZero();
        assertThat(gauge("session.leases", "session", "s")).isEqualTo(1);
        assertThat(gauge("session.clock.uncertainty")).isBetween(1e-9, 1.0);
        assertThat(counter("session.grants")).isEqualTo(1);
        assertThat(counter("session.extensions")).isEqualTo(1);
        assertThat(counter("session.refusals")).isEqualTo(2);
        Await.until(LONG, "the recovery has ended", () -> counter("session.recoveries") == 1);
        assertThat(counter("session.reconnections")).isZero();
        lease.close();
        assertThat(gauge("session.leases")).isZero();
    }
}
