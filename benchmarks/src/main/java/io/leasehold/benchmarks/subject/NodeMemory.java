package io.leasehold.benchmarks.subject;

import io.leasehold.testsupport.Tier;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// How much memory nodes and clients need.
public final class NodeMemory {
    /// What an entry takes beside its value: key, header, slot, and rounding.
    private static final long ENTRY_BYTES = 96;
    /// For queues, for what has been freed and may not be used yet, and for what clients keep in hand.
    /// Quick tests need little of it, and a node takes seconds to zero the full amount.
    private static final long SPARE_MEGABYTES = Tier.of(256, 3072);
    /// What a client needs at most for each place that it remembers: the size of its table is a power of two.
    private static final long PLACE_BYTES = 112;
    private static final Path MEMINFO = Path.of("/proc/meminfo");

    private NodeMemory() {
    }

    /// What the places take that a client remembers, one for each entry of each map.
    public static long cacheMegabytes(List<Integer> valueBytes, long entries) {
        return valueBytes.size() * entries * PLACE_BYTES >> 20;
    }

    /// What a node needs.
    ///
    /// @param maps how many it has of each length of values
    /// @param nodes how many such nodes there will be
    /// @param beside what other processes of the run need, in MiB
    /// @throws IllegalArgumentException if the machine has not got it
    public static long megabytes(List<Integer> valueBytes, long entries, int maps, int nodes, long beside) {
        long bytes = valueBytes.stream().mapToLong(value -> maps * entries * (value * 5L / 4 + ENTRY_BYTES)).sum();
        long megabytes = SPARE_MEGABYTES + (bytes * 5 / 4 >> 20);
        long available = available();
        long all = nodes * megabytes + beside;
        if (all > available) {
            throw new IllegalArgumentException(("%d entries with values of %s bytes take %d MiB for nodes and clients, and the machine has"
                    + " %d to give: choose fewer entries or values, see --help").formatted(entries, valueBytes, all, available));
        }
        return megabytes;
    }

    private static long available() {
        try {
            return Files.readAllLines(MEMINFO).stream().filter(line -> line.startsWith("MemAvailable:"))
                    .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) >> 10).findFirst().orElse(Long.MAX_VALUE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
