package io.leasehold.lease.internal.resident;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Lets a session on the local link find the engine of its node, which is in the same JVM. Thread-safe.
public final class LocalEngineRegistry {
    private static final Map<Key, Entrance> OPEN = new ConcurrentHashMap<>();

    /// Runs the requests of one session on the calling thread.
    public interface Entrance {
        /// Returns the response, as [ResidentCaller#callEngine] does.
        byte[] call(long allocation, ByteBuffer request);

        /// Returns what the node has set aside for the session's last request for a view, once.
        HeapView.@Nullable Parts takeView();

        /// See [ResidentCaller#visit].
        boolean visit(long allocation, NoInline.Step<ResidentMemory, RuntimeException> work);
    }

    private record Key(long nodeEpoch, UUID session) {
    }

    private LocalEngineRegistry() {
    }

    public static void add(long nodeEpoch, UUID session, Entrance entrance) {
        OPEN.put(new Key(nodeEpoch, session), entrance);
    }

    public static void remove(long nodeEpoch, UUID session) {
        OPEN.remove(new Key(nodeEpoch, session));
    }

    public static @Nullable Entrance find(long nodeEpoch, UUID session) {
        return OPEN.get(new Key(nodeEpoch, session));
    }
}
