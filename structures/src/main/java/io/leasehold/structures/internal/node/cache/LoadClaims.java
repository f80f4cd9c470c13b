package io.leasehold.structures.internal.node.cache;

import io.leasehold.lease.internal.ledger.Charge;
import io.leasehold.lease.internal.ledger.Payer;
import io.leasehold.lease.internal.ledger.Purpose;
import io.leasehold.structures.internal.protocol.map.ManagedCallCodes;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.function.LongSupplier;

/// Tracks the keys of a cache that clients are loading, by their hashes. A write ends the claim on its key, so that a slow loader cannot
/// store what has been invalidated since. Not thread-safe.
final class LoadClaims {
    /// A full node still gives out so many, and remembers so many loads that have found nothing.
    private static final int CLAIMS_WHEN_FULL = 4096;
    private static final int CLAIMS_MAX = 1 << 17;
    private static final int CLAIM_BYTES = 112;

    private final LongSupplier clock;
    private final Payer payer;
    private final Charge charge;
    /// The one that lapses first is at the front.
    private SequencedMap<Long, Claim> claims = new LinkedHashMap<>();
    /// The tokens of the latest loads that have found nothing, for those who have waited for them.
    private final SequencedSet<Long> fruitless = new LinkedHashSet<>();
    private long lastToken;

    private record Claim(long token, long untilNanos) {
    }

    LoadClaims(LongSupplier clock, Payer payer) {
        this.payer = payer;
        charge = payer.charge(Purpose.BOOKKEEPING, "");
        this.clock = clock;
        // A token of the partition's previous node must not fit here.
        lastToken = clock.getAsLong() & (Long.MAX_VALUE >> 1);
    }

    /// Makes a new claim, unless the caller has to wait.
    boolean tryClaim(long hash) {
        long nowNanos = clock.getAsLong();
        while (!claims.isEmpty() && nowNanos - claims.firstEntry().getValue().untilNanos >= 0) {
            claims.pollFirstEntry();
        }
        if (claims.containsKey(hash) || (claims.size() >= CLAIMS_WHEN_FULL && !hasRoom())) {
            return false;
        }
        if (claims.isEmpty() && charge.bytes() > 2L * CLAIMS_WHEN_FULL * CLAIM_BYTES) {
            claims = new LinkedHashMap<>();
            charge.set((long) fruitless.size() * CLAIM_BYTES);
        }
        renew(hash, ++lastToken);
        // Its tables never shrink, so it is charged for the most that it has had.
        charge.set(Math.max(charge.bytes(), (long) (claims.size() + fruitless.size()) * CLAIM_BYTES));
        return true;
    }

    private boolean hasRoom() {
        return claims.size() < CLAIMS_MAX && payer.mayStore(CLAIM_BYTES) && payer.budget().bookkeepingRoom() > 0;
    }

    /// The token of the claim on a key; 0 if there is none.
    long token(long hash) {
        Claim claim = claims.get(hash);
        return claim == null ? 0 : claim.token;
    }

    void renew(long hash, long token) {
        claims.putLast(hash, new Claim(token, clock.getAsLong() + ManagedCallCodes.CLAIM_NANOS));
    }

    void end(long hash) {
        if (!claims.isEmpty()) {
            claims.remove(hash);
        }
    }

    void endAll() {
        claims.clear();
    }

    void noteFruitless(long token) {
        if (fruitless.add(token) && fruitless.size() > CLAIMS_WHEN_FULL) {
            fruitless.removeFirst();
        }
    }

    boolean wasFruitless(long token) {
        return fruitless.contains(token);
    }

    void close() {
        charge.close();
    }
}
