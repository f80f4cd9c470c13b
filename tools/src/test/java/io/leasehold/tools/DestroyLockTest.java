package io.leasehold.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.SessionOptions;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.RemoteLock;
import io.leasehold.tools.WatchMainTest.Printed;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// `destroy` of a lock that is held.
@Timeout(120)
@Tag("system")
final class DestroyLockTest {
    @TempDir
    Path root;

    private TestCluster cluster(String kind) {
        return kind.equals("durable") ? TestCluster.durable(root, 1) : TestCluster.inMemory(kind.equals("alone") ? 1 : 2);
    }

    private static CompletableFuture<Void> hold(TestCluster cluster, String principal, String name) {
        RemoteLock lock = cluster.connect(SessionOptions.defaults().withPrincipal(principal)).lock(name);
        lock.lock();
        return lock.whenLost();
    }

    @ParameterizedTest
    @ValueSource(strings = {"alone", "cluster", "durable"})
    void itNamesTheHolder_andTakesTheLockAsBefore(String kind) {
        try (TestCluster cluster = cluster(kind).startAll()) {
            String nodes = String.join(",", cluster.addresses());
            CompletableFuture<Void> other = hold(cluster, "billing", "other");
            CompletableFuture<Void> lost = hold(cluster, "shop", "stock");

            Printed printed = new Shell(nodes).run("destroy", "--json", "stock");

            assertThat(printed.err()).contains("lock 'stock' is held by the principal 'shop'").doesNotContain("billing");
            assertThat(printed.out()).startsWith("{\"destroyed\":true,\"holder\":").contains("shop");
            assertThat(printed.code()).isZero();
            assertThat(lost).succeedsWithin(TestCluster.LONG);
            assertThat(other).isNotDone();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"alone", "durable"})
    void whoMayNotListTheClientsLearnsNoPrincipal_andStillDestroys(String kind) {
        try (TestCluster cluster = cluster(kind)
                .options(usual -> usual.withPolicy((_, target, _) -> !target.equals(ReservedNames.CLIENTS))).startAll()) {
            CompletableFuture<Void> lost = hold(cluster, "shop", "stock");

            Printed printed = new Shell(cluster.addresses().getFirst()).run("destroy", "--json", "stock");

            assertThat(printed.err()).contains("leasehold/clients").doesNotContain("shop");
            assertThat(printed.out().strip()).isEqualTo("{\"destroyed\":true}");
            assertThat(printed.code()).isZero();
            assertThat(lost).succeedsWithin(TestCluster.LONG);
        }
    }
}
