package io.leasehold.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Hostility;
import io.leasehold.rdma.Link;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.rdma.ResourceCounts;
import io.leasehold.testkit.Await;
import io.leasehold.testkit.RunSeed;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/// The busy threads of a session get queue pairs of their own, and lose no guarantee by that.
@Timeout(180)
@Tag("system")
class SidePairsTest implements RunSeed.Reported {
    private static final Duration LONG = Duration.ofSeconds(60);
    private static final int THREADS = 4;
    private static final int SESSIONS = 8;
    private static final int LEASES = 64;

    private MemoryNode node;
    private RdmaDevice client;
    private Session session;
    private Lease words;

    private void start(DeviceOptions device) {
        start(device, 1 << 17);
    }

    private void start(DeviceOptions device, int windows) {
        node = MemoryNode.start(NodeOptions.ofMemory(4 << 20).withTerms(Duration.ofHours(1), LONG).withLimits(SESSIONS, LEASES, LEASES)
                .withDevice(device.withMaxWindows(windows)));
        client = RdmaDevice.open(device);
        session = Session.connect(client, node.address(), SessionOptions.defaults().withDevice(device).withTimeouts(LONG, LONG));
        words = lease("words");
    }

    private Lease lease(String name) {
        return session.acquire(LeaseRequest.of(session.openOrCreate(name, 4096).address(), 4096, Set.of(AccessRight.values()),
                LeaseMode.SHARED, Duration.ofMinutes(10)));
    }

    @AfterEach
    void close() {
        session.close();
        node.close();
        Await.until(LONG, "the client's device holds nothing", () -> client.resources().equals(ResourceCounts.NONE));
        client.close();
    }

    /// Has each thread take steps until `isEnough` holds, or one of them fails.
    private static void work(BooleanSupplier isEnough, IntConsumer step) {
        AtomicBoolean isOver = new AtomicBoolean();
        List<CompletableFuture<Void>> threads = IntStream.range(0, THREADS).mapToObj(thread -> CompletableFuture.runAsync(() -> {
            while (!isOver.get()) {
                step.accept(thread);
            }
        }, Thread.ofPlatform()::start)).toList();
        try {
            Await.until(LONG, "the threads have done enough",
                    () -> isEnough.getAsBoolean() || threads.stream().anyMatch(CompletableFuture::isDone));
        } finally {
            isOver.set(true);
            threads.forEach(CompletableFuture::join);
        }
    }

    private long sideDoorbells() {
        return session.core().sidePairs().doorbells();
    }

    private BooleanSupplier moreSideDoorbells(int count) {
        long wanted = sideDoorbells() + count;
        return () -> sideDoorbells() >= wanted;
    }

    @ParameterizedTest
    @EnumSource(names = {"LOCAL", "SHARED_MEMORY"})
    void busyThreadsGetQueuePairs_andTheNodeGetsThemBackWhenTheyRest(Link link) {
        start(DeviceOptions.soft().withLinks(link));
        int keys = node.counts().keysInUse();
        IntStream.range(0, 5000).forEach(_ -> words.fetchAndAdd(0, 1));
        assertThat(sideDoorbells()).as("of a single thread").isZero();

        AtomicLong added = new AtomicLong(5000);
        work(moreSideDoorbells(5000), _ -> {
            words.fetchAndAdd(0, 1);
            added.incrementAndGet();
        });
        assertThat(words.fetchAndAdd(0, 0)).isEqualTo(added.get());
        assertThat(node.counts().keysInUse()).isGreaterThan(keys);

        Await.until(LONG, "the side queue pairs are closed", () -> node.counts().keysInUse() == keys);
        work(moreSideDoorbells(1000), _ -> words.fetchAndAdd(0, 1));
        session.close();
        Await.until(LONG, "nothing is left", () -> node.counts().keysInUse() == 0);
    }

    @ParameterizedTest
    @EnumSource(names = {"LOCAL", "SHARED_MEMORY"})
    void aNodeWithoutRoomForSideQueuePairsServesAllThreads(Link link) {
        start(DeviceOptions.soft().withLinks(link), SESSIONS + LEASES);
        AtomicLong added = new AtomicLong();

        work(() -> added.get() > 200_000, _ -> {
            words.fetchAndAdd(0, 1);
            added.incrementAndGet();
        });

        assertThat(words.fetchAndAdd(0, 0)).isEqualTo(added.get());
        assertThat(sideDoorbells()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"LOCAL, true", "LOCAL, false", "SHARED_MEMORY, true", "SHARED_MEMORY, false"})
    void whenAnEndClosesUnderLoad_eachThreadIsTold(Link link, boolean isNode) {
        start(DeviceOptions.soft().withLinks(link));
        BooleanSupplier isBusy = moreSideDoorbells(5000);
        Set<Integer> told = ConcurrentHashMap.newKeySet();
        CompletableFuture<Void> closing = CompletableFuture.runAsync(() -> {
            Await.until(LONG, "side queue pairs are in use", isBusy);
            (isNode ? (Runnable) node::close : (Runnable) session::close).run();
        }, Thread.ofPlatform()::start);

        work(() -> told.size() == THREADS, thread -> {
            Throwable failure = catchThrowable(() -> words.fetchAndAdd(0, 1));
            if (failure != null) {
                assertThat(failure).isInstanceOfAny(LeaseException.class, IllegalStateException.class);
                told.add(thread);
            }
        });

        closing.join();
    }

    @Test
    void threadsThatLiveForOneOperationTakeNoQueuePairEach() {
        start(DeviceOptions.soft());
        int pairs = client.resources().queuePairs() + SessionOptions.defaults().spareQueuePairs();

        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            IntStream.range(0, 50_000).forEach(_ -> threads.execute(() -> words.fetchAndAdd(0, 1)));
        }

        assertThat(words.fetchAndAdd(0, 0)).isEqualTo(50_000);
        assertThat(client.resources().queuePairs()).isLessThanOrEqualTo(pairs + Runtime.getRuntime().availableProcessors());
    }

    @Test
    void aLeaseThatTheNodeHasEndedWorksOnNoQueuePair_andTheOthersGoOn() {
        start(DeviceOptions.soft());
        Lease doomed = lease("doomed");
        work(moreSideDoorbells(5000), _ -> doomed.fetchAndAdd(0, 1));
        try (Session other = Session.connect(node.address(), SessionOptions.defaults())) {
            other.freeNamed("doomed");
        }

        AtomicLong added = new AtomicLong();
        work(() -> added.get() > 2000, thread -> {
            if (thread % 2 == 0) {
                assertThat(catchThrowable(() -> doomed.fetchAndAdd(0, 1)))
                        .isInstanceOfAny(AccessDeniedException.class, LeaseExpiredException.class);
            } else {
                words.fetchAndAdd(0, 1);
                added.incrementAndGet();
            }
        });
        assertThat(words.fetchAndAdd(0, 0)).isEqualTo(added.get());
    }

    @ParameterizedTest
    @EnumSource
    void whenConnectionsBreak_noChangeTakesEffectTwiceOrLate(Link link) {
        start(DeviceOptions.soft().withLinks(link).withHostility(new Hostility(RunSeed.value(), 0, 0.02, 200, 0.05, 0.005)));
        long[] values = new long[THREADS];
        AtomicLong doubts = new AtomicLong();
        work(() -> sideDoorbells() > 3000 && doubts.get() > 10, thread -> {
            long offset = 8L * thread;
            try {
                assertThat(words.fetchAndAdd(offset, 1)).isEqualTo(values[thread]);
            } catch (OutcomeUnknownException _) {
                doubts.incrementAndGet();
                assertThat(read(offset)).isBetween(values[thread], values[thread] + 1);
            }
            values[thread] += 10;
            words.write(offset, MemorySegment.ofArray(new long[] {values[thread]}));
            assertThat(read(offset)).isEqualTo(values[thread]);
        });
    }

    private long read(long offset) {
        long[] word = new long[1];
        words.read(offset, MemorySegment.ofArray(word));
        return word[0];
    }

    @Test
    void anOperationDoesNotOvertakeABatchThatItsThreadHasPosted() {
        start(DeviceOptions.soft().withLinks(Link.TCP).withHostility(Hostility.unpleasant(RunSeed.value())));
        AtomicLong steps = new AtomicLong();
        work(() -> sideDoorbells() > 1000 && steps.get() > 10_000, thread -> {
            long value = steps.incrementAndGet();
            long offset = 8L * thread;
            if (value % 16 != 0) {
                words.fetchAndAdd(offset, 1);
                return;
            }
            try (Batch batch = session.batch()) {
                IntStream.range(0, 50).forEach(_ -> batch.write(words, 2048, MemorySegment.ofArray(new long[1])));
                batch.write(words, offset, MemorySegment.ofArray(new long[] {-value}));
                batch.post();
                long seen = words.fetchAndAdd(offset, 0);
                batch.await();
                assertThat(seen).isEqualTo(-value);
            }
        });
    }
}
