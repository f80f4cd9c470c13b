package io.leasehold.integration.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Date;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ObjectKeysTest {
    private enum Size { S, M }

    private record Item(String name, Set<Size> sizes) {
    }

    /// Equal by its id, or by the name from which it derives that.
    private static final class Entity {
        private String id;
        private final String name;
        private final long visits;

        Entity(String name, long visits) {
            this.name = name;
            this.visits = visits;
        }

        String id() {
            if (id == null) {
                id = name.toLowerCase(Locale.ROOT);
            }
            return id;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Entity that && id().equals(that.id());
        }

        @Override
        public int hashCode() {
            return id().hashCode();
        }

        @Override
        public String toString() {
            return name + visits;
        }
    }

    @Test
    void theTextsAreStored_andSoStayAsTheyAre() {
        assertThat(ObjectKeys.textOf(List.of("a\"", 1, 2L, new UUID(0, 1), Map.of(true, Optional.empty()), new byte[] {10})))
                .isEqualTo("[\"a\\u0022\",1,2L,UUID\"00000000-0000-0000-0000-000000000001\",Map{Entry(true,Optional())},0x0a]");
        assertThat(ObjectKeys.textOf(new Item("a", Set.of(Size.M))))
                .isEqualTo(Item.class.getName() + "(\"a\",Set{" + Size.class.getName() + ".M})");
    }

    @Test
    void equalKeysHaveOneText() {
        assertThat(ObjectKeys.textOf(new Item("a", EnumSet.allOf(Size.class))))
                .isEqualTo(ObjectKeys.textOf(new Item("a", new LinkedHashSet<>(List.of(Size.M, Size.S)))));
        assertThat(ObjectKeys.textOf(new Entity("ann", 1))).isEqualTo(ObjectKeys.textOf(new Entity("ann", 2)));
        Entity used = new Entity("Ann", 3);
        assertThat(used.id()).isEqualTo("ann");
        assertThat(ObjectKeys.textOf(used)).isEqualTo(ObjectKeys.textOf(new Entity("ANN", 0)));
    }

    @Test
    void unequalKeysHaveDifferentTexts() {
        assertThat(Stream.of(null, "null", "", 1, 1L, "1", '1', 1.0, 1f, (short) 1, new BigDecimal("1.0"), new BigDecimal("1.00"),
                List.of("a,b"), List.of("a", "b"), List.of("a\",\"b"), Set.of("a", "b"), List.of(List.of("a"), "b"), "\ud800", "?",
                "\\ud800", "x".repeat(2 << 20), "x".repeat(2 << 20) + "y", new Entity("ann", 0), new Entity("bob", 0), new int[] {1},
                new long[] {1}, Date.from(Instant.ofEpochMilli(1)), Date.from(Instant.ofEpochMilli(2)), Locale.US, Locale.UK, int.class)
                .map(ObjectKeys::textOf)).doesNotHaveDuplicates().allSatisfy(text -> assertThat(text).hasSizeBetween(1, 1000));
    }

    @Test
    void aKeyThatHidesItsStateIsRefused() {
        List<Object> endless = new ArrayList<>();
        endless.add(Optional.of(endless));
        Runnable lambda = () -> { };
        for (Object key : List.of(endless, lambda, new BitSet(), new ArrayDeque<>(List.of(1)))) {
            assertThatThrownBy(() -> ObjectKeys.textOf(key)).isInstanceOf(IllegalArgumentException.class);
        }
    }
}
