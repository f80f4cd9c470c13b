package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.structures.internal.memory.SimulatedMemory;
import io.leasehold.testsupport.Tier;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Elements are removed from the midst of what others take together: each element goes to one of them.
@Timeout(120)
final class QueueRemovalTest {
    private static final QueueOptions OPTIONS = QueueOptions.unbounded().withSlotsPerSegment(8);
    private static final int ELEMENTS = 6;
    private static final int STEPS_MAX = 100;
    private static final int SEEDS = Integer.getInteger("leasehold.seeds", Tier.of(6, 60));
    private static final long FIRST_SEED = Long.getLong("leasehold.seed", 1);

    /// While one of them is at work, the other does all of its own.
    private static boolean isShared(int step, int removed, int drained, boolean isConsumerFirst) {
        try (QueueWorkload load = new QueueWorkload(OPTIONS)) {
            RemoteQueue<Long> producer = load.open();
            producer.addAll(LongStream.range(0, ELEMENTS).boxed().toList());
            RemoteQueue<Long> consumer = load.open();
            SimulatedMemory consuming = load.memories.getLast();
            RemoteQueue<Long> remover = load.open();
            SimulatedMemory removing = load.memories.getLast();
            Iterator<Long> iterator = remover.iterator();
            for (int i = 0; i <= removed; i++) {
                iterator.next();
            }
            List<Long> got = new ArrayList<>();
            List<Long> away = new ArrayList<>();
            Runnable consume = () -> consumer.drainTo(got, drained);
            Runnable remove = () -> {
                if (remover.remove((Object) (long) removed)) {
                    away.add((long) removed);
                }
            };
            int[] steps = new int[1];
            (isConsumerFirst ? consuming : removing).hook((memory, verb, address) -> {
                if (steps[0]++ == step) {
                    (isConsumerFirst ? remove : consume).run();
                }
            });
            (isConsumerFirst ? consume : remove).run();
            got.addAll(away);
            producer.drainTo(got);
            assertThat(got).as("element %d removed while %d were taken, at step %d, consumer first %s", removed, drained, step,
                    isConsumerFirst).containsExactlyInAnyOrderElementsOf(LongStream.range(0, ELEMENTS).boxed().toList());
            return steps[0] > step;
        }
    }

    @Test
    void whatIsRemovedIsNotTakenAsWell() {
        for (boolean isConsumerFirst : new boolean[] {true, false}) {
            for (int removed = 0; removed < ELEMENTS; removed++) {
                for (int drained = 1; drained <= ELEMENTS; drained++) {
                    int step = 0;
                    while (isShared(step, removed, drained, isConsumerFirst)) {
                        assertThat(++step).isLessThan(STEPS_MAX);
                    }
                    assertThat(step).as("steps seen").isPositive();
                }
            }
        }
    }

    @Test
    void removersAndConsumersShareAllElements() throws InterruptedException {
        for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
            share(seed, false);
        }
    }

    @Test
    void removersAndConsumersShareAllElementsThoughConnectionsBreak() throws InterruptedException {
        for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
            share(seed, true);
        }
    }

    private static void share(long seed, boolean withFaults) throws InterruptedException {
        try (QueueWorkload load = new QueueWorkload(seed, OPTIONS.withSlotsPerSegment(16))) {
            Random random = new Random(~seed);
            int elements = 60;
            RemoteQueue<Long> producer = load.open();
            load.add(() -> {
                for (long next = 0; next < elements;) {
                    int count = (int) Math.min(elements - next, 1 + random.nextInt(9));
                    producer.addAll(LongStream.range(next, next + count).boxed().toList());
                    next += count;
                }
            });
            List<Long> got = new ArrayList<>();
            int[] unknown = new int[1];
            for (int i = 0; i < 4; i++) {
                RemoteQueue<Long> queue = load.open();
                Random choices = new Random(random.nextLong());
                boolean isRemover = i % 2 == 0;
                if (withFaults) {
                    SimulatedMemory memory = load.memories.getLast();
                    memory.faults((verb, address) -> choices.nextInt(60) == 0 ? SimulatedMemory.Fault.STALE : SimulatedMemory.Fault.NONE);
                    memory.breaks(SimulatedMemory.Breaks.at(15, new Random(choices.nextLong())));
                }
                load.add(() -> {
                    for (int j = 0; j < 25; j++) {
                        try {
                            if (isRemover) {
                                long wanted = choices.nextInt(elements);
                                if (queue.remove((Object) wanted)) {
                                    got.add(wanted);
                                }
                            } else {
                                queue.drainTo(got, 1 + choices.nextInt(9));
                            }
                        } catch (OutcomeUnknownException e) {
                            unknown[0]++;
                        }
                    }
                });
            }
            load.run();
            load.open().drainTo(got);
            assertThat(got).as("seed %d", seed).doesNotHaveDuplicates();
            if (unknown[0] == 0) {
                assertThat(got).as("seed %d", seed).hasSize(elements);
            }
        } catch (AssertionError e) {
            throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
        }
    }
}
