package io.leasehold.benchmarks.worker;

import io.leasehold.benchmarks.report.Measured;
import io.leasehold.benchmarks.subject.SessionClient;
import io.leasehold.lease.Lease;
import io.leasehold.lease.RemoteAddress;
import io.leasehold.lease.Session;
import io.leasehold.structures.RemoteArena;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;

/// Reads remote memory from its start to its end, again and again, on one thread. An operation is one KiB.
///
/// @param isArena whether it reads an arena whose cache holds a tenth of the data, or reads under a lease
/// @param chunkBytes how much one call reads
public record RunScan(boolean isArena, long totalBytes, int chunkBytes, long nanos) implements Task<Measured> {
    private static final int CACHE_PARTS = 10;
    private static final int FILL_BYTES = 1 << 20;
    private static final int STAMP_BYTES = 1024;
    private static final Duration TERM = Duration.ofSeconds(60);

    private interface Access {
        void transfer(long offset, MemorySegment buffer);
    }

    private record Block(RemoteArena arena, long address) {
    }

    /// The next offset. It carries over to the next turn, which would otherwise begin with data that the cache has.
    private static final class Cursor {
        long offset;
    }

    @Override
    public Measured perform(Workbench workbench) throws Exception {
        Session session = workbench.client(SessionClient.class).session();
        Cursor cursor = workbench.keep("scan cursor " + isArena + chunkBytes, Cursor::new);
        if (isArena) {
            Block block = workbench.keep("scanned arena", () -> filledArena(session));
            return scan(cursor, (offset, into) -> block.arena().read(block.address() + offset, into));
        }
        RemoteAddress memory = workbench.keep("scanned memory", () -> filledMemory(session));
        try (Lease lease = session.acquireRead(memory, totalBytes, TERM)) {
            return scan(cursor, lease::read);
        }
    }

    private Block filledArena(Session session) {
        RemoteArena arena = RemoteArena.builder(session).residentBytes(totalBytes / CACHE_PARTS).open();
        long address = arena.malloc(totalBytes);
        fill((offset, from) -> arena.write(address + offset, from));
        arena.flush();
        return new Block(arena, address);
    }

    private RemoteAddress filledMemory(Session session) {
        RemoteAddress memory = session.allocate(totalBytes);
        try (Lease lease = session.acquireWrite(memory, totalBytes, TERM)) {
            fill(lease::write);
        }
        return memory;
    }

    /// Each KiB begins with its offset, which the scan checks.
    private void fill(Access write) {
        MemorySegment buffer = Arena.ofAuto().allocate(FILL_BYTES, Long.BYTES);
        for (long offset = 0; offset < totalBytes; offset += FILL_BYTES) {
            for (int at = 0; at < FILL_BYTES; at += STAMP_BYTES) {
                buffer.set(ValueLayout.JAVA_LONG, at, offset + at);
            }
            write.transfer(offset, buffer);
        }
    }

    private Measured scan(Cursor cursor, Access read) {
        MemorySegment buffer = Arena.ofAuto().allocate(chunkBytes, Long.BYTES);
        return Measured.repeat(() -> {
            read.transfer(cursor.offset, buffer);
            if (buffer.get(ValueLayout.JAVA_LONG, chunkBytes - STAMP_BYTES) != cursor.offset + chunkBytes - STAMP_BYTES) {
                throw new IllegalStateException("the scan read wrong data at offset " + cursor.offset);
            }
            cursor.offset = (cursor.offset + chunkBytes) % totalBytes;
        }, chunkBytes / STAMP_BYTES, Math.min(nanos, TERM.toNanos() / 2));
    }
}
