package io.leasehold.rdma.internal.soft;

import io.leasehold.rdma.Hostility;
import java.lang.foreign.MemorySegment;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;

/// What the hostile fabric does to one queue pair; on a well-behaved one, nothing, at the price of one test of a constant field.
///
/// Each instance is for one purpose of one queue pair and is used by one thread at a time: by the [Responder], or under the lock
/// of a completion queue. Its decisions follow from the seed, the order in which queue pairs were made, and the purpose.
final class Mischief {
    /// What requests meet at the responder.
    static final int OF_REQUESTS = 0;
    /// What completions of the send queue meet.
    static final int OF_SENDS = 1;
    /// What completions of the receive queue meet.
    static final int OF_RECEIVES = 2;
    /// The payload of a packet on the hostile local link: the smallest path MTU.
    static final int PACKET_BYTES = 256;
    private static final long PURPOSES = 3;
    private static final long SPREAD = 0x9e37_79b9_7f4a_7c15L;
    private static final int HOLD_MIN_MICROS = 50;

    private final boolean none;
    private final Hostility hostility;
    private final SplittableRandom random;

    Mischief(Hostility hostility, int queuePair, int purpose) {
        none = hostility.isNone();
        this.hostility = hostility;
        random = new SplittableRandom(hostility.seed() ^ (queuePair * PURPOSES + purpose) * SPREAD);
    }

    private boolean happens(double chance) {
        return chance > 0 && random.nextDouble() < chance;
    }

    /// Copies out of remote memory, as [NativeMemory#read].
    boolean read(MemorySegment from, long source, MemorySegment to, long destination, int length) {
        return !none && happens(hostility.tearChance()) ? tear(from, source, to, destination, length, source)
                : NativeMemory.read(from, source, to, destination, length);
    }

    /// Copies into remote memory, as [NativeMemory#write].
    boolean write(MemorySegment from, long source, MemorySegment to, long destination, int length) {
        return !none && happens(hostility.tearChance()) ? tear(from, source, to, destination, length, destination)
                : NativeMemory.write(from, source, to, destination, length);
    }

    private boolean tear(MemorySegment from, long source, MemorySegment to, long destination, int length, long aligned) {
        try {
            NativeMemory.tear(from, source, to, destination, length, aligned, random.nextLong(), Thread::yield);
            return true;
        } catch (IllegalStateException e) {
            return NativeMemory.wasStopped();
        }
    }

    /// Pauses before a request.
    void delay() {
        if (delays()) {
            LockSupport.parkNanos(delayNanos());
        }
    }

    /// Whether a request, a packet or a response is delayed.
    boolean delays() {
        return !none && happens(hostility.delayChance()) && hostility.maxDelayMicros() > 0;
    }

    /// The length of a delay that [#delays] has decided on.
    long delayNanos() {
        return 1000L * (1 + random.nextInt(hostility.maxDelayMicros()));
    }

    /// Whether [#bytesBeforeDelay] ever splits a WRITE.
    boolean splitsWrites() {
        return hostility.delayChance() > 0 && hostility.maxDelayMicros() > 0;
    }

    /// How many bytes of a WRITE arrive before a delayed packet; `length` if no packet is delayed.
    int bytesBeforeDelay(int length) {
        return length > PACKET_BYTES && delays() ? PACKET_BYTES * random.nextInt(1, Math.ceilDiv(length, PACKET_BYTES)) : length;
    }

    /// Whether the connection breaks at this request.
    boolean breaks() {
        return !none && happens(hostility.breakChance());
    }

    /// Whether a completion is held back.
    boolean reorders() {
        return !none && happens(hostility.reorderChance());
    }

    /// For how long.
    long holdNanos() {
        return 1000L * (1 + random.nextInt(Math.max(HOLD_MIN_MICROS, hostility.maxDelayMicros())));
    }

    /// One of two ways, as often as the other.
    boolean coin() {
        return random.nextBoolean();
    }
}
