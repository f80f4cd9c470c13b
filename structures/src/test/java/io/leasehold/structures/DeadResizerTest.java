package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import com.google.common.reflect.Reflection;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.structures.internal.client.map.resize.Resizer;
import io.leasehold.structures.internal.client.map.state.MapContext;
import io.leasehold.structures.internal.client.memory.LeaseTerms;
import io.leasehold.structures.internal.client.memory.Memories;
import io.leasehold.structures.internal.format.map.MapRoot;
import io.leasehold.structures.internal.memory.Access;
import io.leasehold.structures.internal.memory.Exclusive;
import io.leasehold.structures.internal.memory.Memory;
import io.leasehold.structures.internal.memory.Schedule;
import io.leasehold.testsupport.Tier;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The node finishes a split or a merge whose one-sided client has died, so that a handle that calls needs no lease.
@Timeout(120)
@Tag("system")
final class DeadResizerTest {
    private static final MapOptions OPTIONS = MapWorld.OPTIONS.withTimeout(Duration.ofSeconds(60));
    /// A freeze has a step for each slot, and they are all alike.
    private static final int SWAPS_PER_STEP = Tier.of(20, 1);
    private static final Set<String> CHANGES = Set.of("add", "write", "writeWord", "writeNow", "retire");

    @AutoClose
    private final MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(64 << 20));
    @AutoClose
    private final Session calling = connect(Link.TCP);
    @AutoClose
    private final Session leasing = connect(Link.LOCAL);
    private int stepsLeft;
    private int swaps;

    /// What the dying client does to the subtables of depths 3, 3, 2, 2 and 2, for the suffixes 000, 100, 10, 01 and 11.
    enum Work {
        SPLIT, SPLIT_THAT_DEEPENS, MERGE
    }

    private Session connect(Link link) {
        return Session.connect(node.address(), SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(link)));
    }

    private RemoteHashMap<Integer, Integer> open(Session session, String name, AccessPath path) {
        return Leasehold.on(session).map(name, Codec.INT, Codec.INT).options(OPTIONS).path(path).open();
    }

    private static Map<Integer, Integer> entries(int count, int addend) {
        return Maps.toMap(IntStream.range(0, count).boxed().toList(), key -> key + addend);
    }

    private long grants() {
        return node.report().activity().grants();
    }

    /// With 100 entries a frozen subtable is about half full, so the node may split it. With 10 it makes a copy.
    @ParameterizedTest
    @CsvSource({"SPLIT, 10", "SPLIT, 100", "SPLIT_THAT_DEEPENS, 10", "MERGE, 10"})
    void aClientThatDiesAtAnyStepLeavesNothingToAHandleThatCalls(Work work, int count) {
        int step = 0;
        for (boolean hasDied = true; hasDied; step++) {
            for (boolean beginsByRemoving : new boolean[] {false, true}) {
                String name = "death at step " + step + (beginsByRemoving ? ", then removals" : "");
                try (var heir = open(calling, name, AccessPath.AUTOMATIC)) {
                    hasDied = dies(name, work, step, () -> heir.putAll(entries(count, 0)));
                    long grantsBefore = grants();
                    inherit(heir, count, beginsByRemoving);
                    assertThat(grants()).as(name).isEqualTo(grantsBefore);
                }
                try (var oneSided = open(leasing, name, AccessPath.ONE_SIDED)) {
                    assertThat(new HashMap<>(oneSided)).as(name).isEqualTo(entries(400, 2));
                    assertThat(oneSided.removeAll(entries(400, 0).keySet())).as(name).isEqualTo(400);
                }
                Leasehold.on(leasing).destroy(name);
            }
        }
        assertThat(step).as("steps").isGreaterThan(10);
    }

    private static void inherit(RemoteHashMap<Integer, Integer> heir, int count, boolean beginsByRemoving) {
        assertThat(heir.keySet()).containsExactlyInAnyOrderElementsOf(entries(count, 0).keySet());
        for (int key = 0; key < count; key++) {
            assertThat(beginsByRemoving ? heir.remove(key) : heir.put(key, key + 1)).isEqualTo(key);
            assertThat(heir.scan().map(entry -> entry.key())).doesNotHaveDuplicates().hasSize(beginsByRemoving ? count - key - 1 : count);
        }
        assertThat(new HashMap<>(heir)).isEqualTo(entries(beginsByRemoving ? 0 : count, 1));
        heir.putAll(entries(400, 2));
    }

    /// Returns false if the work has taken fewer steps.
    private boolean dies(String name, Work work, int step, Runnable filling) {
        stepsLeft = Integer.MAX_VALUE;
        Memory leased = Memories.open(leasing, name, MapRoot.bytes(0), Protection.STRUCTURE, LeaseTerms.DEFAULT);
        try (Memory memory = mortal(Memory.class, leased)) {
            MapContext<Integer, Integer> context = MapContext.open(name, memory, OPTIONS, Codec.INT, Codec.INT);
            LongStream.of(0, 0, 0, 1).forEach(hash -> split(context, hash));
            filling.run();
            stepsLeft = step;
            swaps = 0;
            switch (work) {
                case SPLIT -> split(context, 1);
                case SPLIT_THAT_DEEPENS -> split(context, 0);
                case MERGE -> new Resizer(context).mergeAround(1, context.budget("merge"));
            }
            return false;
        } catch (Schedule.Killed _) {
            return true;
        }
    }

    private static void split(MapContext<?, ?> context, long hash) {
        long subtable;
        try (Access access = context.memory().access()) {
            subtable = context.directory().read(access, hash).subtable();
        }
        new Resizer(context).split(hash, subtable, context.budget("split"));
    }

    /// Has each change take effect by itself, and dies before the one for which no step is left. The leases then end as the stack unwinds.
    private <T> T mortal(Class<T> type, Object target) {
        return Reflection.newProxy(type, (_, method, arguments) -> {
            boolean isSwap = method.getName().equals("compareAndSwap");
            if ((isSwap ? swaps++ % SWAPS_PER_STEP == 0 : CHANGES.contains(method.getName())) && stepsLeft-- == 0) {
                if (isSwap && target instanceof Access access && access.size() > 0) {
                    access.execute();
                }
                throw new Schedule.Killed();
            }
            Object result = invoke(method, target, arguments);
            if (target instanceof Exclusive right && method.getName().equals("add")) {
                right.flush();
            }
            return result instanceof Access || result instanceof Exclusive ? mortal(method.getReturnType(), result) : result;
        });
    }

    private static Object invoke(Method method, Object target, Object[] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }
}
