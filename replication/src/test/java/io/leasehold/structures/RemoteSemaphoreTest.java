package io.leasehold.structures;

import static io.leasehold.structures.Deployments.as;
import static io.leasehold.structures.Deployments.cluster;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.Quota;
import io.leasehold.lease.internal.signals.Limit;
import io.leasehold.lease.internal.signals.LimitUsage;
import io.leasehold.rig.TestCluster;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Relay;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Semaphores on a lone node, in a volatile cluster and on a durable node.
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class RemoteSemaphoreTest {
    private static final Duration LONG = TestCluster.LONG;

    @TempDir
    private Path root;

    private static RemoteSemaphore open(Leasehold client, int permits) {
        return client.semaphore("s").permits(permits).open();
    }

    private static void awaitWaiters(RemoteSemaphore semaphore, int count) {
        Await.until(LONG, count + " waiters", () -> semaphore.queueLength() == count);
    }

    private static CompletableFuture<Permit> onThread(RemoteSemaphore semaphore) {
        return CompletableFuture.supplyAsync(() -> {
            try {
                return semaphore.acquire();
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }, Thread.ofPlatform()::start);
    }

    @ParameterizedTest
    @ValueSource(strings = {"alone", "cluster", "durable"})
    void noMoreHoldThanItHasPermits_andASecondCloseCreatesNone(String kind) throws Exception {
        try (TestCluster cluster = cluster(kind, root).startAll()) {
            Leasehold client = cluster.connect();
            RemoteSemaphore one = open(client, 2);
            RemoteSemaphore other = open(cluster.client(0), 2);
            Permit first = one.acquire();
            Permit second = other.acquire();
            assertThat(second.token()).isGreaterThan(first.token());
            assertThat(one.tryAcquire()).isNull();
            assertThat(other.tryAcquire(Duration.ofMillis(20))).isNull();
            assertThat(one.availablePermits()).isZero();
            for (String lock : List.of("s", "semaphore/s", "\uDC01s")) {
                assertThat(client.lock(lock).tryLock()).as("a lock has a name of its own").isTrue();
            }

            CompletableFuture.runAsync(first::close).get();
            Permit third = one.acquire();
            first.close();

            assertThat(List.of(first.isHeld(), second.isHeld(), third.isHeld())).containsExactly(false, true, true);
            assertThat(first.whenLost()).isNotDone();
            assertThat(other.tryAcquire()).isNull();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"alone", "cluster", "durable"})
    void theWaitersOfOneHandleAreServedInOrder_andAClosingClientFreesAll(String kind) throws Exception {
        try (TestCluster cluster = cluster(kind, root).startAll()) {
            Leasehold closing = cluster.connect();
            RemoteSemaphore closed = open(closing, 2);
            List<Permit> held = List.of(closed.acquire(), closed.acquire());
            CompletableFuture<Permit> abandoned = closed.async().acquire();
            RemoteSemaphore semaphore = open(cluster.connect(), 2);
            List<CompletableFuture<Permit>> waiters = new ArrayList<>();
            for (int i = 1; i <= 4; i++) {
                awaitWaiters(semaphore, i);
                waiters.add(onThread(semaphore));
            }
            awaitWaiters(semaphore, 5);

            closing.close();

            assertThat(held).noneMatch(Permit::isHeld).allSatisfy(permit -> assertThat(permit.whenLost()).succeedsWithin(LONG));
            assertThatThrownBy(abandoned::get).hasCauseInstanceOf(IllegalStateException.class);
            assertThat(semaphore.queueLength()).isEqualTo(2);
            for (CompletableFuture<Permit> waiter : waiters) {
                waiter.get().close();
            }
            assertThat(waiters.stream().map(waiter -> waiter.join().token()).toList()).isSorted();
            assertThat(semaphore.availablePermits()).isEqualTo(2);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"alone", "durable"})
    void pendingFuturesTakeNoThreads_andAreServedInTheOrderOfTheirCalls(String kind) throws Exception {
        try (TestCluster cluster = cluster(kind, root).startAll()) {
            Leasehold client = cluster.connect();
            RemoteSemaphore semaphore = open(client, 1);
            Permit held = semaphore.acquire();
            List<CompletableFuture<Permit>> pending = Stream.generate(() -> semaphore.async().acquire()).limit(2000).toList();
            assertThat(Thread.getAllStackTraces().keySet()).filteredOn(thread -> thread.getName().equals("leasehold-semaphore"))
                    .hasSizeLessThan(8);
            assertThat(semaphore.async().tryAcquire(Duration.ZERO).get()).isNull();
            assertThat(semaphore.async().tryAcquire(Duration.ofSeconds(1)).get()).isNull();
            assertThat(client.semaphore("other").permits(1).open().async().acquire().get().isHeld()).isTrue();
            assertThat(held.isHeld()).isTrue();

            pending.get(1).cancel(false);
            for (CompletableFuture<Permit> next : pending.subList(0, 100).stream().filter(one -> !one.isCancelled()).toList()) {
                held.close();
                held = next.get();
            }
            semaphore.close();

            assertThat(pending.subList(100, 2000)).allSatisfy(
                    one -> assertThatThrownBy(one::get).hasCauseInstanceOf(IllegalStateException.class));
            assertThat(open(client, 1).tryAcquire(LONG)).isNotNull();
        }
    }

    @Test
    void futuresWithoutTimeGetFreePermits_andABlockingStageHoldsUpNoOther() throws Exception {
        try (TestCluster cluster = cluster("alone", root).startAll()) {
            AsyncRemoteSemaphore wide = open(cluster.connect(), 20).async();
            List<CompletableFuture<Permit>> tries = Stream.generate(() -> wide.tryAcquire(Duration.ZERO)).limit(20).toList();
            assertThat(tries).map(CompletableFuture::join).doesNotContainNull();
            CompletableFuture<Permit> first = wide.acquire();
            CompletableFuture<Permit> second = wide.acquire();
            CompletableFuture<Permit> blocking = first.thenApply(_ -> second.join());

            tries.forEach(one -> one.join().close());

            assertThat(blocking.get().isHeld()).isTrue();
        }
    }

    @Test
    void pendingFuturesHaveALimit_andFailTogetherInAnOutage() throws Exception {
        try (TestCluster cluster = cluster("alone", root).startAll()) {
            Permit _ = open(cluster.connect(), 1).acquire();
            AsyncRemoteSemaphore async = cluster.connect().semaphore("s").permits(1).timeout(Duration.ofMillis(300)).open().async();
            List<CompletableFuture<Permit>> pending = Stream.generate(async::acquire).limit(16_384).toList();
            assertThatThrownBy(async.acquire()::get).hasCauseInstanceOf(CapacityException.class);
            pending.getLast().cancel(false);
            CompletableFuture<Permit> last = async.acquire();
            assertThat(last).isNotDone();

            cluster.stop(0);

            assertThatThrownBy(last::get).hasCauseInstanceOf(NodeUnavailableException.class);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"alone", "durable"})
    void theLeastCountOfAnyHolderApplies(String kind) throws Exception {
        try (TestCluster cluster = cluster(kind, root).startAll()) {
            RemoteSemaphore old = open(cluster.connect(), 2);
            RemoteSemaphore wider = open(cluster.connect(), 3);
            Permit narrow = old.acquire();
            Permit _ = wider.acquire();
            assertThat(wider.tryAcquire()).isNull();
            assertThat(wider.availablePermits()).isZero();

            narrow.close();
            Permit _ = wider.acquire();

            assertThat(old.tryAcquire()).isNull();
            assertThat(wider.tryAcquire()).isNotNull();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"alone", "durable"})
    void anInterruptOrACancellationLeaksNoPermit_evenIfItRacesWithTheGrant(String kind) throws Exception {
        try (TestCluster cluster = cluster(kind, root).startAll()) {
            RemoteSemaphore semaphore = open(cluster.connect(), 1);
            for (int round = 0; round < 4; round++) {
                Permit held = semaphore.acquire();
                CompletableFuture<Permit> cancelled = semaphore.async().acquire();
                Thread interrupted = Thread.ofPlatform().start(() -> {
                    try {
                        semaphore.acquire().close();
                    } catch (InterruptedException _) {
                        // It has no permit.
                    }
                });
                awaitWaiters(semaphore, 2);
                interrupted.interrupt();
                assertThat(cancelled.cancel(false)).isTrue();
                held.close();
                interrupted.join();
            }
            Await.until(LONG, "the permit is back", () -> semaphore.availablePermits() == 1 && semaphore.queueLength() == 0);
        }
    }

    @Tag("system")
    @ParameterizedTest
    @ValueSource(strings = {"alone", "durable"})
    void aPermitOutlastsAReconnect_andThatOfASilentClientReturnsAfterItHasGivenUp(String kind) throws Exception {
        try (TestCluster cluster = cluster(kind, root)) {
            Relay relay = cluster.node(0).advertiseRelay();
            cluster.startAll();
            RemoteSemaphore semaphore = open(cluster.connect(), 2);
            Permit permit = semaphore.acquire();
            relay.cut();
            relay.restore();
            assertThat(semaphore.availablePermits()).isOne();
            assertThat(permit.isHeld()).isTrue();

            relay.cut();
            permit.whenLost().get();
            relay.restore();

            Await.until(LONG, "the permit is back", () -> semaphore.availablePermits() == 2);
            assertThat(semaphore.acquire().token()).isGreaterThan(permit.token());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"alone", "cluster", "durable"})
    void itIsListedWhileItIsUsed_andADestroyTellsTheHoldersBeforeTheNextBegins(String kind) throws Exception {
        try (TestCluster cluster = cluster(kind, root).startAll()) {
            Leasehold client = cluster.connect();
            RemoteSemaphore semaphore = open(client, 1);
            assertThat(client.list()).isEmpty();
            Permit permit = semaphore.acquire();
            CompletableFuture<Boolean> overlaps = open(cluster.connect(), 1).async().acquire().thenApply(next -> {
                try (next) {
                    return permit.isHeld();
                }
            });
            awaitWaiters(semaphore, 1);
            assertThat(client.list()).map(StructureInfo::toString).containsExactly("semaphore 's'");
            assertThat(client.destroy("s")).isFalse();

            client.destroy(client.describe("semaphore/s").orElseThrow());

            assertThat(overlaps.get()).isFalse();
            permit.whenLost().get();
            assertThat(client.describe("s")).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"alone", "durable"})
    void theMetersCountPermitsWaitersAndParticipants_untilTheyEnd(String kind) throws Exception {
        try (TestCluster cluster = cluster(kind, root).options(usual -> usual.withPolicy(new AccessPolicy() {
            @Override
            public boolean allows(String principal, Target target, Set<AccessRight> rights) {
                return true;
            }

            @Override
            public Quota quota(String principal) {
                return principal.equals("shop") ? new Quota(Long.MAX_VALUE, 100, 100) : Quota.UNLIMITED;
            }
        })).startAll()) {
            Limit limit = kind.equals("durable") ? Limit.QUOTA_LOCKS : Limit.QUOTA_LEASES;
            LongSupplier used = () -> cluster.node(0).embedded().limits().stream().filter(usage -> usage.limit() == limit)
                    .mapToLong(LimitUsage::used).sum();
            Leasehold shop = as(cluster, "shop");
            RemoteSemaphore semaphore = open(shop, 1);
            RemoteElection<String> election = shop.election("e", Codec.UTF_8).open();
            List<?> _ = List.of(semaphore.acquire(), semaphore.async().acquire(), election.join("a"), election.join("b"));
            Await.until(LONG, "four are counted", () -> used.getAsLong() == 4);

            election.close();
            Await.until(LONG, "two are counted", () -> used.getAsLong() == 2);
            semaphore.close();
            Await.until(LONG, "none is counted", () -> used.getAsLong() == 0);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"alone", "durable"})
    void rightsAndQuotasApply(String kind) throws Exception {
        AccessPolicy policy = new AccessPolicy() {
            @Override
            public boolean allows(String principal, Target target, Set<AccessRight> rights) {
                return !target.name().equals("semaphore/s") || principal.equals("shop")
                        || (principal.equals("reader") && rights.equals(Set.of(AccessRight.READ)));
            }

            @Override
            public boolean allowsDestroying(String principal, Target target) {
                return false;
            }

            @Override
            public Quota quota(String principal) {
                return principal.equals("shop") ? new Quota(Long.MAX_VALUE, 100, 2) : Quota.UNLIMITED;
            }
        };
        try (TestCluster cluster = cluster(kind, root).options(usual -> usual.withPolicy(policy)).startAll()) {
            Leasehold shop = as(cluster, "shop");
            RemoteSemaphore semaphore = open(shop, 5);
            Permit _ = semaphore.acquire();
            Permit _ = semaphore.acquire();

            assertThatThrownBy(semaphore::acquire).isInstanceOf(CapacityException.class);
            assertThatThrownBy(() -> shop.destroy(shop.describe("s").orElseThrow())).isInstanceOf(AccessDeniedException.class);
            assertThatThrownBy(open(as(cluster, "reader"), 5)::acquire).isInstanceOf(AccessDeniedException.class)
                    .hasMessageContaining("semaphore/s");
            assertThat(open(as(cluster, "reader"), 5).availablePermits()).isEqualTo(3);
            assertThatThrownBy(open(as(cluster, "other"), 5)::availablePermits).isInstanceOf(AccessDeniedException.class);
            assertThat(as(cluster, "other").list()).isEmpty();
            assertThatIllegalArgumentException().isThrownBy(shop.semaphore("s")::open);
            assertThatIllegalArgumentException().isThrownBy(shop.semaphore("s".repeat(201)).permits(1)::open);
        }
    }
}
