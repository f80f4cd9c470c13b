package io.leasehold.trials.soak;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.stream.Stream;

/// The resources in use at one moment. The client is the one that is never killed.
record Sample(double seconds, long liveBytes, long usedBytes, long nodeThreads, long nodeDescriptors, long clientThreads,
        long clientDescriptors) {
    static final String CSV_HEADER = "seconds,live bytes,used bytes,node threads,node descriptors,client threads,client descriptors";

    static Sample take(double seconds, Ledger ledger, Targets targets) {
        ProcessHandle node = targets.node();
        ProcessHandle client = targets.client(0).child().process().toHandle();
        return new Sample(seconds, ledger.liveBytes(), targets.usedBytes(), count(node, "task"), count(node, "fd"),
                count(client, "task"), count(client, "fd"));
    }

    /// Returns 0 on a system without `/proc`.
    private static long count(ProcessHandle process, String directory) {
        try (Stream<Path> entries = Files.list(Path.of("/proc", Long.toString(process.pid()), directory))) {
            return entries.count();
        } catch (IOException | UncheckedIOException _) {
            return 0;
        }
    }

    static double mebibytes(long bytes) {
        return bytes / (double) (1 << 20);
    }

    String csv() {
        return String.format(Locale.ROOT, "%.1f,%d,%d,%d,%d,%d,%d", seconds, liveBytes, usedBytes, nodeThreads, nodeDescriptors,
                clientThreads, clientDescriptors);
    }

    String progress() {
        return String.format(Locale.ROOT, "live %.1f MiB, used %.1f MiB", mebibytes(liveBytes), mebibytes(usedBytes));
    }
}
