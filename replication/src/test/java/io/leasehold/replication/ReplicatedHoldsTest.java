package io.leasehold.replication;

import static io.leasehold.structures.LockSteps.acquired;
import static io.leasehold.structures.LockSteps.tokenOfOneHold;
import static io.leasehold.structures.LockSteps.waiter;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.google.common.primitives.Bytes;
import com.google.common.primitives.Longs;
import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.WatchedPolicy;
import io.leasehold.lease.internal.signals.Limit;
import io.leasehold.lease.internal.signals.LimitUsage;
import io.leasehold.rdma.Tls;
import io.leasehold.rig.Replicas;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteLock;
import io.leasehold.structures.internal.client.cluster.ClusterClient;
import io.leasehold.structures.internal.protocol.holds.HoldRequest;
import io.leasehold.structures.internal.protocol.holds.HoldResponse;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import io.leasehold.structures.internal.replicated.protocol.Encoder;
import io.leasehold.structures.internal.replicated.protocol.LockRequest;
import io.leasehold.structures.internal.replicated.protocol.NodeAnswer;
import io.leasehold.structures.internal.replicated.protocol.Request;
import io.leasehold.structures.internal.replicated.protocol.Response;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Certificates;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The claims of a durable cluster's clients: their line, their terms and their revocation.
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class ReplicatedHoldsTest {
    private static final Duration LONG = TestCluster.LONG;
    /// No hold of this term ends by itself during a test.
    private static final Duration HOUR = Duration.ofHours(1);
    /// No log has such bytes by chance.
    private static final long INVENTED = 0x1234_5678_9ABC_0000L;

    @TempDir
    private Path root;

    private TestCluster durable(int size) {
        return TestCluster.durable(root, size).options(usual -> usual.withTerms(HOUR, usual.sessionTerm()));
    }

    private static Leasehold patient(TestCluster cluster) {
        return cluster.client(cluster.list(), builder -> builder.holdTerm(HOUR));
    }

    private static void awaitClaims(TestCluster cluster, long count) {
        Await.until(LONG, count + " holds and places", () -> cluster.started().getFirst().embedded().limits().stream()
                .filter(usage -> usage.limit() == Limit.LOCKS).mapToLong(LimitUsage::used).sum() == count);
    }

    private static Response send(ClusterClient raw, LockRequest request) {
        return raw.ask(0, new Request.OnLocks(request), raw.begin("a request")).response();
    }

    /// As a client of 0.5.0 asks.
    private static NodeAnswer.Lock ask(ClusterClient raw, LockRequest request) {
        return (NodeAnswer.Lock) send(raw, request).answer();
    }

    /// A hold that nobody renews outlasts many rounds, in one of which each follower hears of the leader's log.
    private static void assertGrantsAndOutwaitGrace(ClusterClient raw, String lock) {
        assertThat(ask(raw, new LockRequest.Acquire(lock, UUID.randomUUID())).isMet()).as("%s is granted", lock).isTrue();
        Await.until(LONG, "the hold is over", () -> ask(raw, new LockRequest.Await(lock, 1000)).isMet());
    }

    /// A new cluster takes a moment to find out that all its members can apply claims.
    private static Leasehold ready(Leasehold client) {
        ClusterClient raw = Replicas.raw(client.session());
        LockRequest watch = new LockRequest.OnHolds(new HoldRequest.Watch(UUID.randomUUID(), 0, 0).encode(new Encoder()).toBytes());
        Await.until(LONG, "the cluster takes claims", () -> !send(raw, watch).isDeclined());
        return client;
    }

    /// Makes a claim that nobody renews. It is empty if the cluster declines it.
    private static Optional<HoldResponse> claim(ClusterClient raw, String name, int termMillis) {
        return serve(raw, new HoldRequest.Acquire(UUID.randomUUID(), 1, name, 1, termMillis, true));
    }

    private static Optional<HoldResponse> serve(ClusterClient raw, HoldRequest request) {
        return send(raw, new LockRequest.OnHolds(request.encode(new Encoder()).toBytes())).answer() instanceof NodeAnswer.Data(byte[] bytes)
                ? Optional.of(Decoder.read(Arrays.copyOfRange(bytes, Long.BYTES, bytes.length), HoldResponse::decode)) : Optional.empty();
    }

    @Test
    void waitersAreServedInOrder_andTheDeadOnesAmongThemExpire() {
        try (TestCluster cluster = durable(1).timeouts(ShortTimeouts.ALL).startAll()) {
            Leasehold client = ready(patient(cluster));
            RemoteLock lock = acquired(client, "report");
            List<CompletableFuture<Long>> waiters = new ArrayList<>();
            for (int i = 1; i <= 4; i++) {
                waiters.add(waiter(patient(cluster).lock("report")));
                awaitClaims(cluster, 1 + i);
            }
            ClusterClient raw = Replicas.raw(client.session());
            // One after the other, they would take longer than the test waits.
            for (int i = 0; i < 30; i++) {
                assertThat(claim(raw, "report", 1)).containsInstanceOf(HoldResponse.Queued.class);
            }
            waiters.add(waiter(patient(cluster).lock("report")));
            lock.unlock();
            assertThat(waiters.getLast()).succeedsWithin(LONG);
            assertThat(waiters.stream().map(CompletableFuture::join).toList()).isSorted().doesNotHaveDuplicates();
            awaitClaims(cluster, 0);
        }
    }

    @Test
    void aHoldKeepsItsTokenThroughAFailOverAndARestartFromSnapshots_andTheGraceCoversItsTerm() {
        try (TestCluster cluster = durable(3).startAll()) {
            Leasehold client = ready(patient(cluster));
            ClusterClient raw = Replicas.raw(client.session());
            RemoteLock lock = acquired(client, "report");
            RemoteLock passed = acquired(client, "passed");
            CompletableFuture<Long> next = waiter(patient(cluster).lock("passed"));
            int leader = Replicas.leader(client, 0);
            cluster.stop(leader);
            assertThat(ask(raw, new LockRequest.Await("report", 0)).token()).isEqualTo(lock.token());
            long token = passed.token();
            passed.unlock();
            assertThat(next.join()).isGreaterThan(token);

            cluster.start(leader);
            // Each member writes a snapshot when it hears of a new one.
            client.members().add(3, cluster.reserve());
            cluster.start(3);
            Await.until(LONG, "snapshots with the hold", () -> cluster.started().stream().allMatch(node -> hasSnapshot(node.directory())));
            cluster.restartAll();
            assertThat(ask(raw, new LockRequest.Await("report", 0)).token()).isEqualTo(lock.token());
            assertThat(client.lock("free").tryLock()).isFalse();
            assertThat(ask(raw, new LockRequest.Acquire("free", UUID.randomUUID())).isMet()).isFalse();
            lock.unlock();
            assertThat(client.describe("report")).isEmpty();
        }
    }

    @Test
    @Tag("system")
    void aClientThatHasMissedItsGrantGetsNoOlderTokenAfterARestore() {
        try (TestCluster cluster = durable(1).timeouts(ShortTimeouts.ALL).startAll()) {
            Leasehold client = ready(cluster.connect());
            ClusterClient raw = Replicas.raw(client.session());
            HoldRequest.Acquire paused = new HoldRequest.Acquire(UUID.randomUUID(), 1, "report", 1, 1, true);
            LockRequest earlier = new LockRequest.Acquire("single", UUID.randomUUID());
            assertThat(serve(raw, paused)).containsInstanceOf(HoldResponse.Held.class);
            assertThat(ask(raw, earlier).isMet()).isTrue();
            cluster.backUp();
            long used = Math.min(tokenOfOneHold(client.lock("report")), tokenOfOneHold(client.lock("single")));
            cluster.restore();

            // The renewals keep the claim through the grace, and the single hold is asked for as soon as that is over.
            Await.until(LONG, "the grace is over", () -> serve(raw, new HoldRequest.Renew(paused.client(), 1,
                    List.of(new HoldRequest.Kept(1, 0)))).isPresent() && !send(raw, new LockRequest.Vouch()).isDeclined());
            assertThat(ask(raw, earlier)).matches(lock -> !lock.isMet() || lock.token() > used);
            assertThat(serve(raw, paused).orElseThrow())
                    .isInstanceOfSatisfying(HoldResponse.Held.class, held -> assertThat(held.token()).isGreaterThan(used));
        }
    }

    @Test
    @Tag("system")
    void membersThatAreRestartedOneByOneGrantAtOnce_whateverTheLongestTerm() {
        try (TestCluster cluster = durable(3).timeouts(ShortTimeouts.ALL).startAll()) {
            cluster.awaitFormed();
            Leasehold client = ready(patient(cluster));
            RemoteLock held = acquired(client, "report");
            ClusterClient raw = Replicas.raw(client.session());
            // A founder that came late has joined as a new member, and so has a grace too.
            assertGrantsAndOutwaitGrace(raw, "order");
            for (int node : cluster.all()) {
                cluster.stop(node);
                // If its hand-over has failed, the member could win the election, and then no leader would vouch for its log.
                assertThat(Replicas.leader(client, 0)).isNotEqualTo(node);
                cluster.start(node);
                Replicas.awaitInSync(client, 0, 0, 1, 2);
                assertGrantsAndOutwaitGrace(raw, "order-" + node);
            }
            acquired(client, "free").unlock();
            assertThat(patient(cluster).lock("report").tryLock()).isFalse();
            held.unlock();
        }
    }

    private static boolean hasSnapshot(Path directory) {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.anyMatch(file -> file.getFileName().toString().matches("snapshot.*\\d"));
        } catch (IOException | UncheckedIOException _) {
            // The node has just renamed a file.
            return false;
        }
    }

    @Test
    void oneRenewalKeepsManyHolds_andALongerTermIsGrantedUpToTheLimit() {
        try (TestCluster cluster = durable(1).timeouts(ShortTimeouts.ALL).startAll()) {
            Leasehold client = ready(cluster.connect());
            List<RemoteLock> locks = IntStream.range(0, 200).mapToObj(i -> acquired(client, "order-" + i)).toList();
            ClusterClient raw = Replicas.raw(client.session());
            assertThat(claim(raw, "long", Integer.MAX_VALUE).orElseThrow()).isInstanceOfSatisfying(HoldResponse.Held.class,
                    held -> assertThat(held.termMillis()).isEqualTo(HOUR.toMillis()));
            assertThat(claim(raw, "short", 1)).containsInstanceOf(HoldResponse.Held.class);
            long before = cluster.roundTrips();

            awaitClaims(cluster, locks.size() + 1);

            assertThat(cluster.roundTrips() - before).as("the requests of a whole term").isLessThan(locks.size() / 2);
            assertThat(locks).allMatch(RemoteLock::isHeldByCurrentThread);
            assertThat(client.lock("long").tryLock()).isFalse();
            assertThat(client.lock("short").tryLock()).isTrue();
            assertThatIllegalArgumentException().isThrownBy(() -> Leasehold.builder().holdTerm(Duration.ofSeconds(1)));
        }
    }

    @Test
    void inventedClaimsAreMissing_andStayOutOfTheLog() throws IOException {
        try (TestCluster cluster = durable(1).startAll()) {
            ClusterClient raw = Replicas.raw(ready(cluster.connect()).session());
            UUID client = UUID.randomUUID();
            List<Long> tickets = LongStream.rangeClosed(1, 1000).map(i -> INVENTED + i).boxed().toList();
            List<HoldRequest.Kept> kept = Stream.concat(Stream.of(1L), tickets.stream()).map(one -> new HoldRequest.Kept(one, 0)).toList();
            assertThat(serve(raw, new HoldRequest.Renew(client, 1, kept.subList(1, kept.size()))))
                    .contains(new HoldResponse.Missing(tickets));
            assertThat(serve(raw, new HoldRequest.Release(client, 1))).contains(new HoldResponse.Missing(List.of(1L)));
            assertThat(isStored(client.getLeastSignificantBits())).isFalse();

            for (int ticket = 1; ticket <= 3; ticket += 2) {
                assertThat(serve(raw, new HoldRequest.Acquire(client, ticket, "order-" + ticket, 1, Integer.MAX_VALUE, false)))
                        .containsInstanceOf(HoldResponse.Held.class);
            }
            assertThat(isStored(client.getLeastSignificantBits())).isTrue();
            // The claim 2 could be on its way, so the renewal ends none from there on.
            assertThat(serve(raw, new HoldRequest.Renew(client, 3, List.of(kept.getFirst(), new HoldRequest.Kept(2, 0)))))
                    .contains(new HoldResponse.Missing(List.of(2L)));
            awaitClaims(cluster, 2);
            assertThat(serve(raw, new HoldRequest.Renew(client, 3, kept))).contains(new HoldResponse.Missing(tickets));
            assertThat(isStored(tickets.getLast())).isFalse();
            awaitClaims(cluster, 1);
        }
    }

    private boolean isStored(long number) throws IOException {
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.filter(one -> one.getFileName().toString().startsWith("log_")).toList()) {
                if (Bytes.indexOf(Files.readAllBytes(file), Longs.toByteArray(number)) >= 0) {
                    return true;
                }
            }
            return false;
        }
    }

    @Test
    void aWaiterOfAnEarlierReleaseGetsATurnInABusyLine() throws InterruptedException {
        try (TestCluster cluster = durable(1).startAll()) {
            AtomicBoolean isOver = new AtomicBoolean();
            Leasehold client = ready(cluster.connect());
            RemoteLock first = acquired(client, "report");
            List<CompletableFuture<Void>> workers = Stream.generate(() -> cluster.connect().lock("report")).limit(4).map(lock ->
                    CompletableFuture.runAsync(() -> {
                        while (!isOver.get()) {
                            long _ = tokenOfOneHold(lock);
                        }
                    }, Thread.ofVirtual()::start)).toList();
            awaitClaims(cluster, 5);
            ClusterClient raw = Replicas.raw(client.session());
            UUID holder = UUID.randomUUID();
            assertThat(ask(raw, new LockRequest.Acquire("report", holder)).isMet()).isFalse();
            first.unlock();

            Await.until(LONG, "a turn", () -> ask(raw, new LockRequest.Await("report", 1000)).isMet()
                    && ask(raw, new LockRequest.Acquire("report", holder)).isMet());

            long token = ask(raw, new LockRequest.Acquire("report", holder)).token();
            assertThat(first.tryLock(100, TimeUnit.MILLISECONDS)).isFalse();
            isOver.set(true);
            assertThat(ask(raw, new LockRequest.Release("report", holder, token)).isMet()).isTrue();
            workers.forEach(CompletableFuture::join);
            assertThat(tokenOfOneHold(first)).isGreaterThan(token);
        }
    }

    @Test
    @Tag("system")
    void aPrincipalLosesTheHoldsWhoseRightsItLoses_andAllClaimsWithItsToken() throws IOException {
        Certificates authority = new Certificates(root);
        Certificates.Pair own = authority.issue(AccessPolicy.NODE_PRINCIPAL);
        String ops = "ops ops-0123456789abcdef\n";
        Path tokens = Files.writeString(root.resolve("tokens"), ops + "shop shop-0123456789abcdef\n");
        Path rights = Files.writeString(root.resolve("policy"), "ops admin *\nshop write lock/*\n");
        try (WatchedPolicy policy = WatchedPolicy.of(rights); TestCluster cluster = TestCluster.durable(root, 1)
                .options(usual -> usual.withTerms(HOUR, usual.sessionTerm()).withPolicy(policy))
                .settings(usual -> usual.tls(Tls.builder().trust(authority.authority()).certificate(own.certificate(), own.key())
                        .acceptTokens(tokens).build())).startAll()) {
            List<Leasehold> clients = Stream.of("ops", "shop").map(name -> cluster.client(cluster.list(), builder -> builder.holdTerm(HOUR)
                    .token(name + "-0123456789abcdef").tls(Tls.builder().trust(authority.authority()).build()))).toList();
            Leasehold shop = ready(clients.getLast());
            RemoteLock till = acquired(shop, "till");
            RemoteLock stock = acquired(shop, "stock");
            RemoteLock awaited = acquired(clients.getFirst(), "awaited");
            CompletableFuture<Long> place = waiter(shop.lock("awaited"));
            awaitClaims(cluster, 4);

            Files.writeString(rights, "ops admin *\nshop write lock/stock lock/awaited\n");
            assertThat(policy.reload()).isTrue();
            assertThat(till.whenLost()).succeedsWithin(LONG);
            awaitClaims(cluster, 3);
            assertThat(stock.isHeldByCurrentThread()).isTrue();

            Files.writeString(tokens, ops);
            assertThat(cluster.node(0).embedded().reload()).isTrue();
            awaitClaims(cluster, 2);
            assertThat(clients.getFirst().lock("stock").tryLock()).as("a hold that is neither released nor over").isFalse();
            assertThat(stock.whenLost()).succeedsWithin(LONG);
            assertThat(place).failsWithin(LONG);
            awaited.unlock();
        }
    }
}
