package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.structures.internal.memory.SimulatedMemory;
import io.leasehold.structures.internal.memory.WatchedMemory;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/// The usual one-sided get needs no state machine, and leaves it whatever is unusual.
final class ShortGetTest {

    private static final String LONG_VALUE = "long".repeat(5_000);

    @AutoClose
    private final MapWorld world = new MapWorld();
    private final SimulatedMemory memory = world.client();
    private final WatchedMemory watched = new WatchedMemory(memory);
    private final RemoteHashMap<String, String> map = world.open(watched);
    private final RemoteHashMap<String, String> other = world.open();

    ShortGetTest() {
        other.put("first", "value");
        assertThat(map.get("first")).isEqualTo("value");
    }

    private void assertShort(String key, @Nullable String value, int roundTrips) {
        Set<String> callers = new HashSet<>();
        memory.hook((_, _, _) -> StackWalker.getInstance().forEach(frame -> callers.add(frame.getClassName().replaceAll(".*[.]", ""))));
        watched.reset();
        assertThat(map.get(key)).isEqualTo(value);
        assertThat(watched.roundTrips()).as("round trips").isEqualTo(roundTrips);
        assertThat(callers).contains("ShortGet").doesNotContain("MapDriver$Run");
    }

    @Test
    void aNewKeyTakesTwoRoundTrips_andThenOne() {
        other.put("key", "value");
        assertShort("key", "value", 2);
        assertShort("key", "value", 1);
    }

    @Test
    void aLargeBlockTakesOneMore_untilItsLengthIsKnown() {
        other.put("key", LONG_VALUE);
        assertShort("key", LONG_VALUE, 3);
        assertShort("key", LONG_VALUE, 1);
    }

    @Test
    void anUpdateOfAnotherClientIsFollowedWithoutTheBuckets() {
        other.put("first", "another");
        assertShort("first", "another", 2);
        assertShort("first", "another", 1);
    }

    @Test
    void aRemovedKeyIsAbsent() {
        other.remove("first");
        assertShort("first", null, 2);
        assertShort("first", null, 1);
    }

    @Test
    void anExpiredKeyIsAbsent_whetherItIsRememberedOrNot() {
        other.put("seen", "value", Duration.ofMillis(10));
        other.put("unseen", "value", Duration.ofMillis(10));
        assertShort("seen", "value", 2);
        world.node.schedule.step(Duration.ofMillis(11).toNanos());
        assertShort("seen", null, 1);
        assertShort("unseen", null, 2);
    }

    @Test
    void aKeyIsFoundAfterSplitsOfAnotherClient() {
        IntStream.range(0, 500).forEach(i -> other.put("key " + i, "value " + i));
        assertThat(map.get("first")).isEqualTo("value");
        IntStream.range(0, 500).forEach(i -> assertThat(map.get("key " + i)).isEqualTo("value " + i));
        assertShort("key 7", "value 7", 1);
    }

    /// After an update to a large block, a get has six steps: the old block and its slot, two buckets, a header and the whole block.
    @Test
    void aGetThatIsCutShortAtAnyStepIsCarriedOutAllTheSame() {
        for (int step = 0; step < 6; step++) {
            other.put("first", LONG_VALUE + step);
            int[] left = {step};
            memory.faults((_, _) -> left[0]-- == 0 ? SimulatedMemory.Fault.STALE : SimulatedMemory.Fault.NONE);
            assertThat(map.get("first")).as("leases end before step %d", step).isEqualTo(LONG_VALUE + step);
        }
    }
}
