package io.leasehold.structures.internal.node.machine;

import com.google.common.collect.Lists;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;

/// Sorts operations into waves that run one after the other. Those of one wave commute, and each operation comes in a later wave than all
/// earlier ones that it does not commute with. Any order within the waves is therefore equivalent to the given one.
final class CommutingWaves {
    /// Each operation is compared with those before it in a window of so many, which bounds the quadratic cost.
    private static final int WINDOW = 128;

    private CommutingWaves() {
    }

    static <T> List<List<T>> of(List<T> operations, BiPredicate<T, T> commute) {
        List<List<T>> waves = new ArrayList<>();
        for (List<T> window : Lists.partition(operations, WINDOW)) {
            int first = waves.size();
            for (T operation : window) {
                int wave = waves.size();
                while (wave > first && commutesWithAll(waves.get(wave - 1), operation, commute)) {
                    wave--;
                }
                if (wave == waves.size()) {
                    waves.add(new ArrayList<>());
                }
                waves.get(wave).add(operation);
            }
        }
        return waves;
    }

    private static <T> boolean commutesWithAll(List<T> earlier, T operation, BiPredicate<T, T> commute) {
        for (T one : earlier) {
            if (!commute.test(one, operation)) {
                return false;
            }
        }
        return true;
    }
}
