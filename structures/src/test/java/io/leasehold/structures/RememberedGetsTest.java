package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.structures.internal.client.map.onesided.MapDriver;
import io.leasehold.structures.internal.memory.SimulatedMemory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// A batch of gets whose places are remembered, while others change the entries.
final class RememberedGetsTest {
    private static final int ENTRIES = 100;

    private final MapWorld world = new MapWorld();
    private final SimulatedMemory memory = world.client();
    private final RemoteHashMap<String, String> map = world.open(memory);
    private final RemoteHashMap<String, String> other = world.open();
    private final Map<String, String> expected = new HashMap<>();
    private final List<String> keys = new ArrayList<>();

    RememberedGetsTest() {
        for (int i = 0; i < ENTRIES; i++) {
            // One of them longer than those that go the short way, and one value of several blocks' length.
            String key = i == 7 ? "long".repeat(40) : "key " + i;
            keys.add(key);
            expected.put(key, i == 9 ? "value".repeat(5_000) : "value " + i);
        }
        map.putAll(expected);
        assertThat(map.getAll(keys)).isEqualTo(expected);
    }

    @AfterEach
    void close() {
        world.close();
    }

    private void change(String key, String value) {
        other.put(key, value);
        expected.put(key, value);
    }

    @Test
    void theyFindWhatOthersHavePutThere() {
        for (int i = 0; i < ENTRIES; i += 3) {
            change(keys.get(i), "another");
        }
        for (int i = 1; i < ENTRIES; i += 9) {
            other.remove(keys.get(i));
            expected.remove(keys.get(i));
        }
        for (int i = 2; i < ENTRIES; i += 9) {
            other.remove(keys.get(i));
            change(keys.get(i), "inserted again");
        }
        assertThat(map.getAll(keys)).isEqualTo(expected);
        assertThat(map.getAll(keys)).isEqualTo(expected);
    }

    /// All are changed before one of the steps: READ a block, READ its slot, READ the next block, and so on.
    @Test
    void anEntryThatChangesBeforeItsSlotIsReadIsReadAgain() {
        List<String> some = keys.subList(10, 10 + MapDriver.GROUP_KEYS);
        for (int step = 0; step < 2 * some.size(); step++) {
            String value = "changed before step " + step;
            int[] left = {step};
            MapWorld.before(memory, _ -> left[0]-- == 0, () -> some.forEach(key -> other.put(key, value)));
            Map<String, String> found = map.getAll(some);
            memory.hook((_, _, _) -> { });
            for (int i = 0; i < some.size(); i++) {
                String present = 2 * i + 1 < step ? expected.get(some.get(i)) : value;
                assertThat(found.get(some.get(i))).as("entry %d, changed before step %d", i, step).isEqualTo(present);
            }
            some.forEach(key -> expected.put(key, value));
            assertThat(map.getAll(keys)).isEqualTo(expected);
        }
    }

    @Test
    void whatIsCutShortIsCarriedOutAllTheSame() {
        for (int step = 0; step < 2 * ENTRIES; step += 7) {
            int[] left = {step};
            memory.faults((_, _) -> left[0]-- == 0 ? SimulatedMemory.Fault.STALE : SimulatedMemory.Fault.NONE);
            assertThat(map.getAll(keys)).as("leases end before step %d", step).isEqualTo(expected);
            memory.faults((_, _) -> SimulatedMemory.Fault.NONE);
            int[] doorbells = {step / 7};
            memory.breaks(steps -> doorbells[0]-- == 0 ? new SimulatedMemory.Break(steps / 2, 0) : null);
            assertThat(map.getAll(keys)).as("the connection breaks under doorbell %d", step / 7).isEqualTo(expected);
            memory.breaks(_ -> null);
        }
    }

    @Test
    void whatHasExpiredIsAbsent() {
        other.put("key 3", "for a while", Duration.ofSeconds(10));
        expected.put("key 3", "for a while");
        assertThat(map.getAll(keys)).isEqualTo(expected);
        assertThat(map.getAll(keys)).isEqualTo(expected);
        world.node.schedule.step(Duration.ofSeconds(11).toNanos());
        expected.remove("key 3");
        assertThat(map.getAll(keys)).isEqualTo(expected);
    }
}
