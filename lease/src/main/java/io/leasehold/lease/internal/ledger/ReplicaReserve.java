package io.leasehold.lease.internal.ledger;

import java.util.function.LongSupplier;

/// Divides a durable node's memory between its replicas and unreplicated data. Thread-safe.
///
/// A replica cannot refuse what its group has committed, so the memory for that is set aside before. The *reserve* begins at a *margin*,
/// and grows evenly with the replicas' data to fifteen sixteenths of the memory, when that data is half of it. What exceeds the data holds
/// overwritten values, and the writes that a leader admits before it hears that the node has filled up.
public final class ReplicaReserve {
    /// A shorter free range is of little use to replicas, so it does not count for them.
    public static final long RANGE_BYTES_MIN = 256 << 10;
    /// Replicas may store this part of the memory.
    public static final int STORED_PART = 2;

    private static final int MARGIN_PART = 8;
    /// Twice the longest value.
    private static final long MARGIN_BYTES_MAX = 128 << 20;
    /// A node without replicated data keeps this part of the margin for the first entry.
    private static final int FIRST_PART = 4;
    /// Replicas may still grow by this part of the margin when unreplicated data has taken all that it can.
    private static final int GRACE_PART = 4;
    /// Replicas never keep this part of the memory from unreplicated data.
    private static final int UNRESERVED_PART = 16;
    /// With less unreplicated data than this part of the memory, the replicas have cut the free memory up themselves, and have room within.
    private static final int CUTTING_PART = 64;

    private final long memoryBytes;
    private final long marginBytes;
    private final double bytesPerStoredByte;
    private final LongSupplier storedBytes;
    private final LongSupplier expectedBytes;
    private volatile Shares shares;

    /// The call provider of a durable node, which the node has before its first client comes.
    public interface Source {
        ReplicaReserve reserve();
    }

    /// Who has the node's memory outside its pools.
    ///
    /// @param cachedBytes the part of `unreplicatedBytes` that caches would give up
    /// @param usableBytes what is free in ranges of at least [#RANGE_BYTES_MIN], or is being zeroed
    /// @param scatteredBytes what is free in shorter ranges
    /// @param longestBytes the longest free range
    public record Shares(long replicaBytes, long unreplicatedBytes, long cachedBytes, long usableBytes, long scatteredBytes,
            long longestBytes) {
    }

    /// Neither supplier may block.
    ///
    /// @param memoryBytes without the pools
    /// @param expectedBytes what the replicas will store when they have caught up, if that is more
    public ReplicaReserve(long memoryBytes, LongSupplier storedBytes, LongSupplier expectedBytes) {
        this.memoryBytes = memoryBytes;
        this.storedBytes = storedBytes;
        this.expectedBytes = expectedBytes;
        marginBytes = Math.min(memoryBytes / MARGIN_PART, MARGIN_BYTES_MAX);
        long reserveBytesMax = memoryBytes - memoryBytes / UNRESERVED_PART;
        bytesPerStoredByte = (double) (reserveBytesMax - marginBytes) * STORED_PART / memoryBytes;
        shares = new Shares(0, 0, 0, memoryBytes, 0, memoryBytes);
    }

    /// The node's allocator tells each change.
    public void note(Shares changed) {
        shares = changed;
    }

    public Shares shares() {
        return shares;
    }

    public long marginBytes() {
        return marginBytes;
    }

    private long dataBytes() {
        return Math.max(storedBytes.getAsLong(), expectedBytes.getAsLong());
    }

    /// What the replicas have yet to load or receive. All of it may go to the Java heap.
    public long lackingBytes() {
        return Math.max(0, expectedBytes.getAsLong() - storedBytes.getAsLong());
    }

    /// What unreplicated data leaves free even if the replicas have allocated more than their reserve, and in one range if it can. One
    /// replica cannot use what is free within another.
    public long clearanceBytes() {
        return (dataBytes() == 0 ? marginBytes / FIRST_PART : marginBytes) / 2;
    }

    /// How much of the usable free memory unreplicated data may take; negative if caches should give some back.
    public long spareBytes(long replicaBytes, long usableBytes) {
        long dataBytes = Math.min(dataBytes(), memoryBytes / STORED_PART);
        long reserveBytes = dataBytes == 0 ? marginBytes / FIRST_PART : marginBytes + (long) (bytesPerStoredByte * dataBytes);
        return usableBytes - Math.max(reserveBytes - replicaBytes, clearanceBytes());
    }

    /// How much more unreplicated data may allocate.
    public long offeredBytes() {
        Shares now = shares;
        return Math.max(0, spareBytes(now.replicaBytes, now.usableBytes)) + now.scatteredBytes;
    }

    /// The free memory that only replicas may take.
    public long withheldBytes() {
        Shares now = shares;
        return now.usableBytes - Math.max(0, spareBytes(now.replicaBytes, now.usableBytes));
    }

    /// How much the replicas may store beside the unreplicated data of the moment.
    public long limitBytes() {
        Shares now = shares;
        long availableBytes = now.replicaBytes + now.usableBytes + now.cachedBytes;
        return Math.clamp((long) ((availableBytes - marginBytes + marginBytes / GRACE_PART) / bytesPerStoredByte), 0,
                memoryBytes / STORED_PART);
    }

    /// How much more one entry may store; negative if the limit is overdrawn. A value needs one range, so where unreplicated data has cut
    /// the free memory up, the longest range decides.
    public long roomBytes() {
        Shares now = shares;
        long roomBytes = limitBytes() - storedBytes.getAsLong();
        boolean isCutUp = now.unreplicatedBytes - now.cachedBytes > memoryBytes / CUTTING_PART
                && now.longestBytes < now.usableBytes / 4 * 3;
        return isCutUp ? Math.min(roomBytes, Math.max(now.longestBytes, RANGE_BYTES_MIN) + now.cachedBytes) : roomBytes;
    }
}
