package io.leasehold.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.testkit.Await;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// The meters of real nodes and sessions, as Prometheus scrapes them.
@Timeout(120)
final class PrometheusMetricsTest {
    private static final Duration LONG = Duration.ofSeconds(30);

    private final MemoryNode first = node(0);
    private final MemoryNode second = node(1);
    private final Session session = Session.connect(Cluster.of(List.of(first.address(), second.address())), SessionOptions.defaults());
    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);

    private static MemoryNode node(int number) {
        return MemoryNode.start(NodeOptions.ofMemory(16 << 20).withNode(number));
    }

    @AfterEach
    void stop() {
        session.close();
        first.close();
        second.close();
        registry.close();
    }

    private void acquireOn(int node) {
        session.acquireWrite(session.on(node).allocate(64), 64, LONG);
    }

    @Test
    void sessionMetersSurviveGarbageCollection() {
        new SessionMetrics(session.on(0), "s").bindTo(registry);
        WeakReference<Session> unbound = new WeakReference<>(session.on(0));
        Await.until(LONG, "a collection has run", () -> {
            System.gc();
            return unbound.refersTo(null);
        });
        acquireOn(0);
        assertThat(registry.scrape()).doesNotContain("NaN").containsPattern("leasehold_session_grants_total\\S* 1.0");
    }

    @Test
    void eachNodeOfASessionHasItsOwnSeries_alsoAfterTheSessionCloses() {
        session.nodes().forEach(node -> new SessionMetrics(session.on(node), "s").bindTo(registry));
        acquireOn(1);
        session.close();
        assertThat(registry.scrape()).contains("leasehold_session_grants_total{node=\"0\",session=\"s\"} 0.0",
                "leasehold_session_grants_total{node=\"1\",session=\"s\"} 1.0");
    }

    @Test
    void aClusterSessionIsRefusedBeforeItCanBreakAScrape() {
        assertThatThrownBy(() -> new SessionMetrics(session, "s")).isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("session.on(node)");
    }

    @Test
    void countersOfAClosedNodeKeepTheirValues() {
        acquireOn(0);
        new NodeMetrics(first).bindTo(registry);
        first.close();
        Await.until(LONG, "the cached report has expired", () -> registry.scrape().contains("leasehold_node_sessions{node=\"0\"} NaN"));
        assertThat(registry.scrape()).contains("leasehold_node_grants_total{node=\"0\"} 1.0");
    }

    @Test
    void aRestartedNodeTakesOverTheMeters() {
        registry.config().commonTags("zone", "a");
        acquireOn(0);
        NodeMetrics old = new NodeMetrics(first);
        old.bindTo(registry);
        first.close();
        try (MemoryNode restarted = node(0)) {
            new NodeMetrics(restarted).bindTo(registry);
            old.close();
            assertThat(registry.scrape()).doesNotContain("NaN").contains("leasehold_node_grants_total{node=\"0\",zone=\"a\"} 0.0");
        }
    }

    @Test
    void namesDoNotRepeatTheirUnit() {
        new NodeMetrics(first).bindTo(registry);
        assertThat(registry.scrape()).contains("leasehold_node_sessions_max{", "leasehold_node_leases_max{");
    }

    @Test
    void closingRemovesOnlyTheBindersOwnMeters() {
        registry.counter("orders").increment();
        try (NodeMetrics ofNode = new NodeMetrics(first); SessionMetrics ofSession = new SessionMetrics(session.on(0), "s")) {
            ofNode.bindTo(registry);
            ofSession.bindTo(registry);
            assertThat(registry.scrape()).contains("leasehold_node", "leasehold_session");
        }
        assertThat(registry.scrape()).contains("orders_total 1.0").doesNotContain("leasehold");
    }
}
