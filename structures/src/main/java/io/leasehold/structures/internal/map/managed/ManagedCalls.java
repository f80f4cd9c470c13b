package io.leasehold.structures.internal.map.managed;

import com.google.common.base.Preconditions;
import com.google.common.collect.Iterables;
import io.leasehold.structures.internal.handle.CallLink;
import io.leasehold.structures.internal.map.feed.Event;
import io.leasehold.structures.internal.map.feed.EventPage;
import io.leasehold.structures.internal.map.feed.Position;
import io.leasehold.structures.internal.map.layout.KeyValueBlock;
import io.leasehold.structures.internal.map.layout.MapTraits;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// The calls that a managed map has besides those of any map, whose operations begin with 0 or 1. [ManagedService] is the other end.
///
/// ```
/// Events   =  2:u8 log:u64 sequence:u64 withValues:u8    results = EventPage
/// Obstacle =  3:u8                                       results = [lacksMemory:u8 hash:u64 fullSubtable:u64]
/// Counts   =  4:u8                                       results = Counts
/// Reads    =  5:u8 hits:u32 misses:u32 hash:u64*     results = [afterAccessNanos:u64]
/// EndLoads =  6:u8
/// OnKey    = (7 to 12):u8 number:u64 key:bytes value:bytes    results = outcome:u8 token:u64 byte*
/// OnKeys   = 15:u8 ((7 to 14):u8 number:u64 life:u64 key:bytes value:bytes)*    results = (outcome:u8 number:u64 value:bytes)*
/// Configure = 16:u8 traits                               results = isAboveBound:u8 traits
/// Lives    = 17:u8 hash:u64*                             results = lifeNanos:u64*
/// traits   = maximumSize:u64 maximumBytes:u64 afterWriteNanos:u64 afterAccessNanos:u64 revision:u64
/// ```
/// The first four and the last are queries. A node of 0.3.0 knows no code above 12. The node may run only the first keys of a call.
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
    /// For these four the number is the caller's token, and nothing happens unless its claim still holds.
    public static final byte RENEW = 9;
    public static final byte FILL = 10;
    public static final byte FIND_NOTHING = 11;
    public static final byte GIVE_UP = 12;
    /// Claims an entry that is at least as old as the number. For a younger one the outcome is [#PRESENT], with the time until it is.
    public static final byte REFRESH = 13;
    /// Has the entry be evicted after the time in the number, unless it is written by then.
    public static final byte DOOM = 14;
    static final byte ON_KEYS = 15;
    static final byte CONFIGURE = 16;
    static final byte LIVES = 17;

    public static final byte ABSENT = 0;
    public static final byte PRESENT = 1;
    public static final byte GRANTED = 2;
    /// With the token 0, no other caller has the claim, but the node has no room for it.
    public static final byte BUSY = 3;
    /// A call takes no further key after so many bytes, and neither do its results.
    static final int BATCH_BYTES = 128 << 10;
    public static final int BATCH_KEYS = 512;
    private static final int KEY_CALL_BYTES = 1 + 2 * Long.BYTES + 2 * Integer.BYTES;
    static final int TRAITS_BYTES = 5 * Long.BYTES;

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
    ///
    /// @return the cache's time of expiry after access, or -1 from a node of 0.3.0; nothing if the node has not taken the report
    public OptionalLong report(int hits, int misses, long[] hashes) {
        ByteBuffer request = CallLink.newRequest(false, 1 + 2 * Integer.BYTES + hashes.length * Long.BYTES);
        request.put(READS).putInt(hits).putInt(misses).asLongBuffer().put(hashes);
        ByteBuffer results = link.open() ? link.call(request, false) : null;
        return results == null ? OptionalLong.empty() : OptionalLong.of(results.hasRemaining() ? results.getLong() : -1);
    }

    /// How long entries may live however often they are read: 0 for ever, and -1 for one that is gone.
    public long[] lives(long[] hashes) {
        ByteBuffer request = CallLink.newRequest(false, 1 + hashes.length * Long.BYTES).put(LIVES);
        request.asLongBuffer().put(hashes);
        long[] lives = new long[hashes.length];
        link.insist("reading the expiry times of '" + name + "'", request, false).asLongBuffer().get(lives);
        return lives;
    }

    public static ByteBuffer configure(MapTraits traits) {
        return putTraits(CallLink.newRequest(true, 1 + TRAITS_BYTES).put(CONFIGURE), traits);
    }

    static ByteBuffer putTraits(ByteBuffer into, MapTraits traits) {
        return into.putLong(traits.maximumSize()).putLong(traits.maximumBytes()).putLong(traits.afterWriteNanos())
                .putLong(traits.afterAccessNanos()).putLong(traits.revision());
    }

    public static MapTraits getTraits(ByteBuffer from) {
        return new MapTraits(true, from.getLong(), from.getLong(), from.getLong(), from.getLong(), from.getLong());
    }

    /// Makes as many of the first calls as fit one update, and returns the replies to those that the node has run.
    public static List<KeyCall.Reply> run(List<KeyCall> calls, boolean isNodeCurrent, UnaryOperator<ByteBuffer> update) {
        if (!isNodeCurrent) {
            return List.of(runAtEarlierNode(calls.getFirst(), update));
        }
        int count = 0;
        int bytes = 0;
        for (KeyCall call : Iterables.limit(calls, BATCH_KEYS)) {
            int more = KEY_CALL_BYTES + call.key().length + call.value().length;
            if (count > 0 && bytes + more > BATCH_BYTES) {
                break;
            }
            count++;
            bytes += more;
        }
        ByteBuffer request = CallLink.newRequest(true, 1 + bytes).put(ON_KEYS);
        calls.subList(0, count).forEach(call -> request.put(call.code()).putLong(call.number()).putLong(call.lifeNanos())
                .putInt(call.key().length).put(call.key()).putInt(call.value().length).put(call.value()));
        return Decoder.read(update.apply(request), in -> {
            List<KeyCall.Reply> replies = new ArrayList<>();
            while (in.hasMore()) {
                replies.add(new KeyCall.Reply((byte) in.u8(), in.i64(), in.bytes()));
            }
            return replies;
        });
    }

    private static KeyCall.Reply runAtEarlierNode(KeyCall call, UnaryOperator<ByteBuffer> update) {
        if (call.code() > GIVE_UP) {
            return new KeyCall.Reply(ABSENT, 0, Event.NONE);
        }
        ByteBuffer results = update.apply(onKey(call.code(), call.number(), call.key(), call.value()));
        KeyCall.Reply reply = new KeyCall.Reply(results.get(), results.getLong(), new byte[results.remaining()]);
        results.get(reply.value());
        if (call.lifeNanos() != 0 && reply.outcome() == GRANTED) {
            ByteBuffer _ = update.apply(onKey(RETIME, call.lifeNanos(), call.key(), Event.NONE));
        }
        return reply;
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
