package io.leasehold.structures;

import org.jspecify.annotations.Nullable;

/// How a handle's reads reach their entries, and why. See [RemoteHashMap#readPath()]. Immutable.
public final class ReadPath {
    private final @Nullable String obstacle;

    ReadPath(@Nullable String obstacle) {
        this.obstacle = obstacle;
    }

    /// Whether the reading thread itself loads all entries from the node's memory, which it maps read-only or has in its own JVM.
    public boolean isMapped() {
        return obstacle == null;
    }

    /// `mapped`, or the other way and the reason for it. The text is for people, and may change.
    @Override
    public String toString() {
        return obstacle == null ? "mapped" : obstacle;
    }
}
