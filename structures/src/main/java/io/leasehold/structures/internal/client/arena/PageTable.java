package io.leasehold.structures.internal.client.arena;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Maps pages to values in two levels, so that only the regions in use take memory. Not thread-safe.
final class PageTable<T> {
    private final List<@Nullable Leaf> leaves = new ArrayList<>(Collections.<@Nullable Leaf>nCopies(Pages.REGIONS_MAX, null));

    private static final class Leaf {
        final @Nullable Object[] values = new Object[Pages.PER_REGION];
        int count;
    }

    /// Returns `null` also for a page outside the address space.
    @SuppressWarnings("unchecked") // Only put stores values.
    @Nullable T get(int page) {
        Leaf leaf = page < 0 || page >= Pages.MAX ? null : leaves.get(Pages.region(page));
        return leaf == null ? null : (T) leaf.values[page % Pages.PER_REGION];
    }

    /// Gives a value to a page that has none.
    void put(int page, T value) {
        Leaf leaf = leaves.get(Pages.region(page));
        if (leaf == null) {
            leaf = new Leaf();
            leaves.set(Pages.region(page), leaf);
        }
        leaf.values[page % Pages.PER_REGION] = value;
        leaf.count++;
    }

    /// Removes the value of a page that has one.
    void remove(int page) {
        Leaf leaf = leaves.get(Pages.region(page));
        if (leaf != null) {
            leaf.values[page % Pages.PER_REGION] = null;
            if (--leaf.count == 0) {
                leaves.set(Pages.region(page), null);
            }
        }
    }

    boolean hasPagesIn(int region) {
        return leaves.get(region) != null;
    }
}
