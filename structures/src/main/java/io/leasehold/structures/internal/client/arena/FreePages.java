package io.leasehold.structures.internal.client.arena;

import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/// Tracks the free runs of pages in an address space, merged with their neighbours. Not thread-safe.
final class FreePages {
    private record Run(int first, int count) {
        int end() {
            return first + count;
        }
    }

    private final TreeMap<Integer, Run> byAddress = new TreeMap<>();
    private final TreeSet<Run> bySize = new TreeSet<>(Comparator.comparingInt(Run::count).thenComparingInt(Run::first));

    /// Returns the first page of the shortest run that has `count` pages, or -1.
    int bestFit(int count) {
        Run run = bySize.ceiling(new Run(0, count));
        return run == null ? -1 : run.first();
    }

    boolean contains(int first, int count) {
        Map.Entry<Integer, Run> around = byAddress.floorEntry(first);
        return around != null && around.getValue().end() >= first + count;
    }

    /// Removes pages that are all free.
    void take(int first, int count) {
        Run around = byAddress.floorEntry(first).getValue();
        remove(around);
        add(around.first(), first);
        add(first + count, around.end());
    }

    void give(int first, int count) {
        int start = first;
        int end = first + count;
        Map.Entry<Integer, Run> before = byAddress.lowerEntry(first);
        if (before != null && before.getValue().end() == first) {
            start = before.getKey();
            remove(before.getValue());
        }
        Run after = byAddress.get(end);
        if (after != null) {
            end = after.end();
            remove(after);
        }
        add(start, end);
    }

    private void add(int first, int end) {
        if (first < end) {
            Run run = new Run(first, end - first);
            byAddress.put(first, run);
            bySize.add(run);
        }
    }

    private void remove(Run run) {
        byAddress.remove(run.first());
        bySize.remove(run);
    }
}
