package io.leasehold.structures.internal.client.handle;

import io.leasehold.structures.internal.client.memory.LeasedMemory;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// Calls a node that runs all operations, and says why it declines one. The client needs no lease and no registration as a writer.
public final class CurrentDialect implements CallDialect {
    public static final CallDialect INSTANCE = new CurrentDialect();
    /// A session that only calls sends a heartbeat every second, whose response is then overdue by half a second.
    private static final long SILENCE_NANOS_MAX = 1_500_000_000;

    private CurrentDialect() {
    }

    @Override
    public long silenceNanosMax() {
        return SILENCE_NANOS_MAX;
    }

    @Override
    public boolean hasBriefCalls() {
        return true;
    }

    @Override
    public boolean isReady(CallRoute route, boolean writes) {
        return !writes || route.open();
    }

    @Override
    public void prepareUpdate(LeasedMemory memory) {
        memory.requireWritable();
    }

    @Override
    public @Nullable ByteBuffer call(CallRoute route, ByteBuffer request, byte type, boolean waitsForMemory) {
        return route.resultsOf(route.attempt(request, type), request, type, waitsForMemory);
    }
}
