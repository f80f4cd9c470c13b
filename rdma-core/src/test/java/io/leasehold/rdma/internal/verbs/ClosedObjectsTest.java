package io.leasehold.rdma.internal.verbs;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rdma.AccessFlag;
import io.leasehold.rdma.CompletionQueue;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.MemoryRegion;
import io.leasehold.rdma.MemoryWindow;
import io.leasehold.rdma.MemoryWindowType;
import io.leasehold.rdma.ProtectionDomain;
import io.leasehold.rdma.QueuePair;
import io.leasehold.rdma.QueuePairOptions;
import io.leasehold.rdma.RdmaException;
import io.leasehold.rdma.RemoteKey;
import io.leasehold.rdma.ResourceCounts;
import io.leasehold.rdma.SendBatch;
import io.leasehold.rdma.WorkCompletion;
import io.leasehold.testsupport.Tier;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Whatever is closed, and in whatever order: nothing of it reaches the library any more, where it would be memory that was freed.
@Timeout(180)
final class ClosedObjectsTest {
    private static final int ROUNDS = Tier.of(30, 150);
    private static final int USERS = 2;

    private static final Set<AccessFlag> ALL = EnumSet.allOf(AccessFlag.class);

    /// One object of each kind, and all there is to do with them.
    private static final class Objects {
        private final FakeVerbs fake = new FakeVerbs();
        private final VerbsDevice device = VerbsDevice.open(fake, DeviceOptions.verbs());
        private final ProtectionDomain domain = device.allocateProtectionDomain();
        private final CompletionQueue completions = device.createCompletionQueue(64);
        private final MemorySegment memory;
        private final MemoryRegion region;
        private final MemoryWindow window = domain.allocateMemoryWindow(MemoryWindowType.TYPE_2B);
        private final QueuePair queuePair;

        Objects(Arena arena) {
            memory = arena.allocate(4096, 64);
            region = domain.register(memory, ALL);
            queuePair = fake.connectedPair((VerbsProtectionDomain) domain, QueuePairOptions.of(completions, completions), 1);
            fake.completes = true;
        }

        List<AutoCloseable> all() {
            return new ArrayList<>(List.of(queuePair, window, region, completions, domain, device));
        }

        List<Runnable> uses() {
            SendBatch batch = queuePair.newSendBatch();
            WorkCompletion completion = new WorkCompletion();
            int key = new RemoteKey(window.remoteKey()).next().value();
            return List.of(() -> batch.read(1, region, 0, 8, 0, 0).write(2, region, 0, 8, 0, 0).fetchAndAdd(3, region, 0, 0, 0, 1).post(),
                    () -> batch.bindMemoryWindow(4, window, key, region, region.address(), 64, 4).localInvalidate(5, key).post(),
                    () -> queuePair.postReceive(6, region, 0, 8), queuePair::toError, queuePair::toReset, queuePair::toInit,
                    queuePair::address, queuePair::state, () -> completions.poll(completion), () -> await(completions),
                    () -> completions.onCompletion(() -> { }), () -> domain.register(memory, ALL).close(),
                    () -> domain.allocateMemoryWindow(MemoryWindowType.TYPE_1).close(),
                    () -> domain.createQueuePair(QueuePairOptions.of(completions, completions)).close(),
                    () -> device.createCompletionQueue(4).close(), () -> device.allocateProtectionDomain().close(),
                    device::resources, device::attributes);
        }
    }

    private static void await(CompletionQueue completions) {
        try {
            completions.await(Duration.ofNanos(1));
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void nothingThatWasClosedReachesTheLibrary() throws Exception {
        try (Arena arena = Arena.ofShared(); ExecutorService threads = Executors.newCachedThreadPool()) {
            for (int round = 0; round < ROUNDS; round++) {
                Random random = new Random(round);
                Objects objects = new Objects(arena);
                CountDownLatch busy = new CountDownLatch(USERS);
                List<Future<?>> users = new ArrayList<>();
                for (int i = 0; i < USERS; i++) {
                    List<Runnable> uses = objects.uses();
                    long seed = random.nextLong();
                    users.add(threads.submit(() -> use(uses, new Random(seed), busy)));
                }
                busy.await();
                List<AutoCloseable> closing = objects.all();
                Collections.shuffle(closing, random);
                for (AutoCloseable object : closing) {
                    tolerate(object::close);
                }
                objects.device.close();
                for (AutoCloseable object : closing) {
                    object.close();
                }
                for (Future<?> user : users) {
                    user.get(60, TimeUnit.SECONDS);
                }
                assertThat(objects.fake.usedAfterFree).as("what was used after it was freed, in round %s", round).isEmpty();
                assertThat(objects.device.resources()).isEqualTo(ResourceCounts.NONE);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDeviceThatCloses_waitsForWhatAnotherThreadIsClosing(boolean isCompletionQueue) throws Exception {
        try (Arena arena = Arena.ofShared()) {
            for (int round = 0; round < ROUNDS; round++) {
                Objects objects = new Objects(arena);
                AutoCloseable closing = isCompletionQueue ? objects.device.createCompletionQueue(4) : objects.queuePair;
                Thread closer = new Thread(objects.device::close);
                objects.fake.duringDestroy = () -> {
                    objects.fake.duringDestroy = () -> { };
                    closer.start();
                    while (closer.getState() == Thread.State.RUNNABLE || closer.getState() == Thread.State.TIMED_WAITING) {
                        LockSupport.parkNanos(100_000);
                    }
                };
                closing.close();
                closer.join();
                assertThat(objects.fake.usedAfterFree).isEmpty();
                assertThat(objects.device.resources()).isEqualTo(ResourceCounts.NONE);
            }
        }
    }

    private static void use(List<Runnable> uses, Random random, CountDownLatch busy) {
        for (int i = 0; i < 200; i++) {
            tolerate(uses.get(random.nextInt(uses.size()))::run);
            if (i == 20) {
                busy.countDown();
            }
        }
    }

    private interface Call {
        void run() throws Exception;
    }

    /// To be refused is in order, if it is by a typed exception.
    private static void tolerate(Call call) {
        try {
            call.run();
        } catch (RdmaException e) {
            assertThat(e.error()).isNotNull();
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }
}
