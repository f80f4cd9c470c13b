package io.leasehold.structures.internal.map.managed;

import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.GrowingBuffer;
import io.leasehold.structures.internal.handle.Service;
import io.leasehold.structures.internal.handle.StructureCalls;
import io.leasehold.structures.internal.map.feed.Position;
import io.leasehold.structures.internal.map.layout.BlockBuffer;
import io.leasehold.structures.internal.map.resident.ResidentMap;
import java.nio.ByteBuffer;
import java.util.Optional;

/// Serves [ManagedCalls], and passes the operations of any map on to `entries`. One thread at a time uses it.
public record ManagedService(ResidentMap map, ManagedMap managed, Service entries) implements Service {
    @Override
    public void serve(ByteBuffer operations, boolean mayWrite, GrowingBuffer results) {
        byte code = operations.get();
        if (code >= ManagedCalls.END_LOADS && !mayWrite) {
            throw new Declined("a query must not write");
        }
        try {
            switch (code) {
                case 0, 1 -> entries.serve(operations.position(operations.position() - 1), mayWrite, results);
                case ManagedCalls.EVENTS -> {
                    byte[] page = managed.events.read(new Position(operations.getLong(), operations.getLong()), operations.get() != 0)
                            .encode();
                    results.room(page.length).put(page);
                }
                case ManagedCalls.OBSTACLE -> Optional.ofNullable(managed.obstacle()).ifPresent(found -> results.room(1 + 2 * Long.BYTES)
                        .put((byte) (found.lacksMemory() ? 1 : 0)).putLong(found.hash()).putLong(found.fullSubtable()));
                case ManagedCalls.COUNTS -> managed.counts().write(results);
                case ManagedCalls.READS -> noteReads(operations.getInt(), operations.getInt(), operations);
                case ManagedCalls.END_LOADS -> managed.claims.endAll();
                default -> onKey(code, operations, results);
            }
        } finally {
            map.trim();
        }
    }

    private void noteReads(int hits, int misses, ByteBuffer hashes) {
        managed.hits += Math.max(0, hits);
        managed.misses += Math.max(0, misses);
        for (int i = 0; i < ManagedCalls.HITS_MAX && hashes.remaining() >= Long.BYTES; i++) {
            managed.use(hashes.getLong());
        }
    }

    private void onKey(byte code, ByteBuffer request, GrowingBuffer results) {
        long number = request.getLong();
        int keyBytes = StructureCalls.skipBytes(request);
        int keyAt = request.position() - keyBytes;
        int valueBytes = StructureCalls.skipBytes(request);
        if (code < ManagedCalls.RETIME || code > ManagedCalls.GIVE_UP || !ManagedCalls.areLengths(keyBytes, valueBytes)) {
            throw new Declined("an operation must be of a known kind, and must have a short entry");
        }
        byte[] source = StructureCalls.arrayOf(request);
        Runnable setKey = () -> map.key(source, keyAt, keyBytes);
        managed.evictVictims();
        setKey.run();
        if (code == ManagedCalls.RETIME) {
            respond(managed.retime(number) ? ManagedCalls.PRESENT : ManagedCalls.ABSENT, 0, results);
        } else if (code == ManagedCalls.CLAIM) {
            claim(number, results);
        } else if (number == 0 || managed.claims.token(map.hash()) != number) {
            respond(ManagedCalls.ABSENT, 0, results);
        } else {
            switch (code) {
                case ManagedCalls.RENEW -> managed.claims.renew(map.hash(), number);
                case ManagedCalls.FILL -> {
                    map.value(source, request.position() - valueBytes, valueBytes, 0);
                    fill(setKey);
                }
                case ManagedCalls.FIND_NOTHING -> {
                    managed.claims.noteFruitless(number);
                    managed.claims.end(map.hash());
                }
                default -> managed.claims.end(map.hash());
            }
            respond(ManagedCalls.GRANTED, number, results);
        }
    }

    private void claim(long awaited, GrowingBuffer results) {
        BlockBuffer stored = managed.find(true);
        if (stored != null && !managed.isPast(stored.expiry())) {
            respond(ManagedCalls.PRESENT, 0, results);
            stored.putValue(results.room(stored.valueBytes()));
        } else if (managed.claims.wasFruitless(awaited)) {
            respond(ManagedCalls.ABSENT, 0, results);
        } else {
            boolean isGranted = managed.claims.tryClaim(map.hash());
            managed.loads += isGranted ? 1 : 0;
            respond(isGranted ? ManagedCalls.GRANTED : ManagedCalls.BUSY, managed.claims.token(map.hash()), results);
        }
    }

    /// No write has come since the claim, so whatever the key has there has expired.
    private void fill(Runnable setKey) {
        for (int attempt = 0; attempt < ManagedMap.ATTEMPTS_MAX; attempt++) {
            if (!managed.prepare()) {
                setKey.run();
            }
            if (managed.tryStore(managed.find(false), false, 0)) {
                managed.finishWrite();
                return;
            }
        }
        throw new Declined("a client keeps moving the entry");
    }

    private static void respond(byte outcome, long token, GrowingBuffer results) {
        results.room(1 + Long.BYTES).put(outcome).putLong(token);
    }

    @Override
    public boolean isStateful() {
        return true;
    }

    @Override
    public void close() {
        managed.close();
    }
}
