package io.leasehold.structures.internal.node.cache;

import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.format.map.BlockBuffer;
import io.leasehold.structures.internal.format.map.MapRoot;
import io.leasehold.structures.internal.protocol.map.ChangeEvent;
import io.leasehold.structures.internal.protocol.map.EventPage;
import io.leasehold.structures.internal.protocol.map.Position;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Logs the events of an unreplicated map while it has readers, and wakes them. Not thread-safe.
final class Publisher {
    /// A reader that stays away for longer has missed events.
    private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final ResidentMemory memory;
    private final long watched;
    private final EventLog log;
    private boolean isOn;
    private long readNanos;

    Publisher(ResidentMemory memory, MapRoot root) {
        this.memory = memory;
        watched = root.eventsAddress();
        log = new EventLog(memory.nanos() ^ Long.reverse(root.address()), memory.payer(), memory.name());
    }

    /// Whether events need the values of their blocks.
    boolean isOn() {
        return isOn;
    }

    void publish(ChangeEvent.Type type, @Nullable BlockBuffer previous, @Nullable BlockBuffer next) {
        if (!isOn) {
            return;
        }
        if (memory.nanos() - readNanos > IDLE_NANOS) {
            isOn = false;
            log.skip(1);
        } else {
            byte[] key = Objects.requireNonNull(next != null ? next : previous).copyOfKey();
            log.add(new ChangeEvent(type, key, valueOf(previous), valueOf(type == ChangeEvent.Type.RETIMED ? null : next)));
            log.publish();
        }
        memory.setWord(watched, log.last());
    }

    private static byte[] valueOf(@Nullable BlockBuffer block) {
        return block == null ? ChangeEvent.NONE : block.copyOfValue();
    }

    EventPage read(Position after, boolean withValues) {
        isOn = true;
        readNanos = memory.nanos();
        return log.read(after, withValues);
    }

    void close() {
        log.close();
    }
}
