package io.leasehold.trials;

import io.leasehold.structures.AccessPath;

/// Gives the processes of a trial different access paths. With the default alone, hardly any would die within a one-sided write.
public final class Paths {
    private Paths() {
    }

    /// The default for about every other process, and one-sided for the rest.
    public static AccessPath ofThisProcess() {
        return Long.bitCount(ProcessHandle.current().pid()) % 2 == 0 ? AccessPath.AUTOMATIC : AccessPath.ONE_SIDED;
    }
}
