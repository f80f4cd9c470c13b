package io.leasehold.trials;

import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.structures.Codec;
import io.leasehold.structures.MapOptions;
import io.leasehold.structures.QueueOptions;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.RemoteQueue;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import org.jetbrains.lincheck.LincheckAssertionError;
import org.jetbrains.lincheck.datastructures.IntGen;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Param;
import org.jetbrains.lincheck.datastructures.StressOptions;

/// Has Lincheck try short random scenarios on a map and a queue at a node of this JVM, and compare all that they answer with what
/// a `HashMap` and an `ArrayDeque` could.
///
/// It runs in a JVM of its own, since Lincheck changes classes while they are loaded.
public final class LincheckRun {
    private static final int ITERATIONS = Integer.getInteger("leasehold.lincheck.iterations", 4);
    private static final int INVOCATIONS = Integer.getInteger("leasehold.lincheck.invocations", 15);
    private static final int THREADS = 3;
    private static final int OPERATIONS_EACH = 3;
    private static final MemoryNode NODE = MemoryNode.start(NodeOptions.ofMemory(256 << 20));
    private static final Session SESSION = Session.connect(NODE.address(), SessionOptions.defaults());
    // As small as can be, so that short scenarios meet splits and ends of segments.
    private static final RemoteHashMap<Integer, Integer> MAP = RemoteHashMap.open(SESSION, "map", Codec.INT, Codec.INT,
            MapOptions.defaults().withGroupsPerSubtable(2));
    private static final RemoteQueue<Integer> QUEUE =
            RemoteQueue.open(SESSION, "queue", Codec.INT, QueueOptions.unbounded().withSlotsPerSegment(2));

    private LincheckRun() {
    }

    /// Tries the map, the queue, and a class that is wrong, which must be found.
    public static void main(String[] arguments) {
        options().sequentialSpecification(SequentialMap.class).check(MapScenario.class);
        System.out.println("map");
        options().sequentialSpecification(SequentialQueue.class).check(QueueScenario.class);
        System.out.println("queue");
        try {
            options().iterations(50 * ITERATIONS).minimizeFailedScenario(false).sequentialSpecification(SequentialMap.class)
                    .check(WrongScenario.class);
        } catch (LincheckAssertionError e) {
            System.out.println("fault found");
        }
        System.exit(0);
    }

    private static StressOptions options() {
        return new StressOptions().iterations(ITERATIONS).invocationsPerIteration(INVOCATIONS).threads(THREADS)
                .actorsPerThread(OPERATIONS_EACH);
    }

    /// What a map can do, as Lincheck calls it; each scenario has keys of its own.
    @Param(name = "key", gen = IntGen.class, conf = "0:1")
    @Param(name = "value", gen = IntGen.class, conf = "1:3")
    public static class MapScenario {
        private static int scenarios;
        final Map<Integer, Integer> map;
        final int first;

        /// On the remote map.
        public MapScenario() {
            this(MAP, 2 * scenarios++);
        }

        MapScenario(Map<Integer, Integer> map, int first) {
            this.map = map;
            this.first = first;
        }

        /// As its name says; so do all below.
        @Operation
        public Integer get(@Param(name = "key") int key) {
            return map.get(first + key);
        }

        @Operation
        public Integer put(@Param(name = "key") int key, @Param(name = "value") int value) {
            return map.put(first + key, value);
        }

        @Operation
        public Integer putIfAbsent(@Param(name = "key") int key, @Param(name = "value") int value) {
            return map.putIfAbsent(first + key, value);
        }

        @Operation
        public Integer remove(@Param(name = "key") int key) {
            return map.remove(first + key);
        }

        @Operation
        public boolean removeIf(@Param(name = "key") int key, @Param(name = "value") int value) {
            return map.remove(first + key, value);
        }

        @Operation
        public Integer replace(@Param(name = "key") int key, @Param(name = "value") int value) {
            return map.replace(first + key, value);
        }

        @Operation
        public boolean replaceIf(@Param(name = "key") int key, @Param(name = "value") int old, @Param(name = "value") int value) {
            return map.replace(first + key, old, value);
        }

        @Operation
        public Integer merge(@Param(name = "key") int key, @Param(name = "value") int value) {
            return map.merge(first + key, value, Integer::sum);
        }
    }

    /// The same on a `HashMap`, by one thread.
    public static final class SequentialMap extends MapScenario {
        /// An empty one.
        public SequentialMap() {
            super(new HashMap<>(), 0);
        }
    }

    /// Inserts in two steps, so that two can win.
    public static final class WrongScenario extends MapScenario {
        @Override
        @Operation
        public Integer putIfAbsent(@Param(name = "key") int key, @Param(name = "value") int value) {
            Integer present = map.get(first + key);
            if (present == null) {
                map.put(first + key, value);
            }
            return present;
        }
    }

    /// What a queue can do; each scenario begins with an empty one.
    @Param(name = "value", gen = IntGen.class, conf = "1:9")
    public static class QueueScenario {
        private final Queue<Integer> queue;

        /// On the remote queue.
        public QueueScenario() {
            this(QUEUE);
            QUEUE.clear();
        }

        QueueScenario(Queue<Integer> queue) {
            this.queue = queue;
        }

        @Operation
        public boolean offer(@Param(name = "value") int value) {
            return queue.offer(value);
        }

        @Operation
        public Integer poll() {
            return queue.poll();
        }

        @Operation
        public Integer peek() {
            return queue.peek();
        }
    }

    /// The same on an `ArrayDeque`, by one thread.
    public static final class SequentialQueue extends QueueScenario {
        /// An empty one.
        public SequentialQueue() {
            super(new ArrayDeque<>());
        }
    }
}
