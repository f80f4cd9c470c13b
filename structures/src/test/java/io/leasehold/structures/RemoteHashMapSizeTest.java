package io.leasehold.structures;

import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.testkit.RunSeed;
import io.leasehold.testkit.history.History;
import io.leasehold.testkit.history.MapSize;
import io.leasehold.testkit.history.Operation;
import io.leasehold.testkit.history.Operation.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// The size of a map that several sessions change agrees with what they did.
final class RemoteHashMapSizeTest {
    private static final long NONE = Operation.NONE;
    private static final int CLIENTS = 3;
    private static final int OPERATIONS = 600;
    private static final int KEYS = 60;
    private static final long SEED = RunSeed.value();
    // The smallest, so that the map is split and merged on the way.
    private static final MapOptions OPTIONS = MapOptions.defaults().withGroupsPerSubtable(2);

    @Test
    void sizesAgreeWithWhatWasDone() throws InterruptedException {
        History history = new History();
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(64 << 20))) {
            List<Thread> threads = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                int client = i;
                History.Log log = history.log(client);
                threads.add(Thread.ofPlatform().start(() -> {
                    try (Session session = Session.connect(node.address(), SessionOptions.defaults());
                            RemoteHashMap<Long, Long> map = RemoteHashMap.open(session, "map", Codec.LONG, Codec.LONG, OPTIONS)) {
                        work(map, log, new Random(SEED + client));
                    }
                }));
            }
            for (Thread thread : threads) {
                thread.join();
            }
            try (Session session = Session.connect(node.address(), SessionOptions.defaults());
                    RemoteHashMap<Long, Long> map = RemoteHashMap.open(session, "map", Codec.LONG, Codec.LONG, OPTIONS)) {
                // Nobody else is there: now it is exact.
                size(map, history.log(CLIENTS));
            }
        }
        try {
            MapSize.check(history.operations());
        } catch (AssertionError e) {
            throw new AssertionError("seed " + SEED + ": " + e.getMessage(), e);
        }
    }

    private static void work(RemoteHashMap<Long, Long> map, History.Log log, Random random) {
        for (long i = 0; i < OPERATIONS; i++) {
            long key = random.nextInt(KEYS);
            long invoked = log.now();
            switch (random.nextInt(4)) {
                case 0 -> log.returned(Kind.PUT, "map", i, NONE, orNone(map.put(key, i)), invoked);
                case 1 -> log.returned(Kind.PUT_IF_ABSENT, "map", i, NONE, orNone(map.putIfAbsent(key, i)), invoked);
                case 2 -> log.returned(Kind.REMOVE, "map", NONE, NONE, orNone(map.remove(key)), invoked);
                default -> size(map, log);
            }
        }
    }

    private static void size(RemoteHashMap<Long, Long> map, History.Log log) {
        long invoked = log.now();
        log.returned(Kind.SIZE, "map", NONE, NONE, map.mappingCount(), invoked);
    }

    private static long orNone(@Nullable Long value) {
        return value == null ? NONE : value;
    }
}
