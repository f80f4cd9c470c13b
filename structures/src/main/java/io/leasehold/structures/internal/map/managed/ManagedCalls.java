package io.leasehold.structures.internal.map.managed;

import com.google.common.base.Preconditions;
import io.leasehold.structures.internal.handle.CallLink;
import io.leasehold.structures.internal.map.feed.EventPage;
import io.leasehold.structures.internal.map.feed.Position;
import io.leasehold.structures.internal.map.layout.KeyValueBlock;
import io.leasehold.structures.internal.map.layout.MapTraits;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The calls that a managed map has besides those of any map, whose operations begin with 0 or 1. [ManagedService] is the other end.
///
/// ```
/// Events   =  2:u8 log:u64 sequence:u64 withValues:u8    results = EventPage
/// Obstacle =  3:u8                                       results = [lacksMemory:u8 hash:u64 fullSubtable:u64]
/// Counts   =  4:u8                                       results = Counts
/// Reads    =  5:u8 hits:u32 misses:u32 hash:u64*
/// EndLoads =  6:u8
/// OnKey    = (7 to 12):u8 number:u64 key:bytes value:bytes    results = outcome:u8 token:u64 byte*
/// ```
/// The first four are queries.
public record ManagedCalls(CallLink link, String name) {
    /// A claim lapses after so long, unless its loader renews it.
    public static final long CLAIM_NANOS = TimeUnit.SECONDS.toNanos(3);
    /// The most hashes of one report.
    public static final int HITS_MAX = 4096;

    static final byte EVENTS = 2;
    static final byte OBSTACLE = 3;
    static final byte COUNTS = 4;
    static final byte READS = 5;
    static final byte END_LOADS = 6;
    /// The number is a time to live. The outcome is [#PRESENT] or [#ABSENT].
    public static final byte RETIME = 7;
    /// The number is the token that the caller has waited for, or 0. The outcome is [#ABSENT] if that load has found nothing.
    public static final byte CLAIM = 8;
    /// From here on the number is the caller's token, and nothing happens unless its claim still holds.
    public static final byte RENEW = 9;
    public static final byte FILL = 10;
    public static final byte FIND_NOTHING = 11;
    public static final byte GIVE_UP = 12;

    public static final byte ABSENT = 0;
    public static final byte PRESENT = 1;
    public static final byte GRANTED = 2;
    public static final byte BUSY = 3;

    public EventPage events(Position after, boolean withValues) {
        ByteBuffer request = CallLink.newRequest(false, 2 + 2 * Long.BYTES).put(EVENTS).putLong(after.log()).putLong(after.sequence())
                .put((byte) (withValues ? 1 : 0));
        return Decoder.read(link.insist("reading the events of '" + name + "'", request, false), EventPage::decode);
    }

    /// Makes one attempt.
    public @Nullable Obstacle obstacle() {
        ByteBuffer results = link.isOpen() ? link.call(CallLink.newRequest(false, 1).put(OBSTACLE), false) : null;
        return results == null || !results.hasRemaining() ? null : new Obstacle(results.get() != 0, results.getLong(), results.getLong());
    }

    public Counts counts() {
        return Counts.read(link.insist("reading the statistics of '" + name + "'", CallLink.newRequest(false, 1).put(COUNTS), false));
    }

    /// Reports one-sided reads, with the hashes of some or all of the hits. It makes one attempt.
    public void report(int hits, int misses, long[] hashes) {
        ByteBuffer request = CallLink.newRequest(false, 1 + 2 * Integer.BYTES + hashes.length * Long.BYTES);
        request.put(READS).putInt(hits).putInt(misses).asLongBuffer().put(hashes);
        if (link.open()) {
            ByteBuffer _ = link.call(request, false);
        }
    }

    public static ByteBuffer endLoads() {
        return CallLink.newRequest(true, 1).put(END_LOADS);
    }

    public static ByteBuffer onKey(byte code, long number, byte[] key, byte[] value) {
        requireLengths(key.length, value.length);
        return CallLink.newRequest(true, 1 + Long.BYTES + 2 * Integer.BYTES + key.length + value.length).put(code).putLong(number)
                .putInt(key.length).put(key).putInt(value.length).put(value);
    }

    public static boolean areLengths(int keyBytes, int valueBytes) {
        return Math.min(keyBytes, valueBytes) >= 0 && keyBytes <= KeyValueBlock.KEY_BYTES_MAX
                && valueBytes <= MapTraits.ENTRY_BYTES_MAX - keyBytes;
    }

    public static void requireLengths(int keyBytes, int valueBytes) {
        Preconditions.checkArgument(areLengths(keyBytes, valueBytes), "a key of %s bytes and a value of %s are too long for a cache or a"
                + " map with events: a key may have 64 KiB, and both together 1 MiB", keyBytes, valueBytes);
    }
}
