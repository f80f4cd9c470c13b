package io.leasehold.structures.internal.client.map.engine;

import static io.leasehold.structures.internal.protocol.map.ManagedProtocol.ABSENT;
import static io.leasehold.structures.internal.protocol.map.ManagedProtocol.BATCH_BYTES;
import static io.leasehold.structures.internal.protocol.map.ManagedProtocol.BATCH_KEYS;
import static io.leasehold.structures.internal.protocol.map.ManagedProtocol.CONFIGURE;
import static io.leasehold.structures.internal.protocol.map.ManagedProtocol.COUNTS;
import static io.leasehold.structures.internal.protocol.map.ManagedProtocol.END_LOADS;
import static io.leasehold.structures.internal.protocol.map.ManagedProtocol.EVENTS;
import static io.leasehold.structures.internal.protocol.map.ManagedProtocol.GIVE_UP;
import static io.leasehold.structures.internal.protocol.map.ManagedProtocol.GRANTED;
import static io.leasehold.structures.internal.protocol.map.ManagedProtocol.KEY_CALL_BYTES;
import static io.leasehold.structures.internal.protocol.map.ManagedProtocol.LIVES;
import static io.leasehold.structures.internal.protocol.map.ManagedProtocol.OBSTACLE;
import static io.leasehold.structures.internal.protocol.map.ManagedProtocol.ON_KEYS;
import static io.leasehold.structures.internal.protocol.map.ManagedProtocol.READS;
import static io.leasehold.structures.internal.protocol.map.ManagedProtocol.RETIME;
import static io.leasehold.structures.internal.protocol.map.ManagedProtocol.TRAITS_BYTES;

import com.google.common.collect.Iterables;
import io.leasehold.structures.internal.client.handle.CallLink;
import io.leasehold.structures.internal.format.map.MapTraits;
import io.leasehold.structures.internal.protocol.map.ChangeEvent;
import io.leasehold.structures.internal.protocol.map.Counts;
import io.leasehold.structures.internal.protocol.map.DeclineReason;
import io.leasehold.structures.internal.protocol.map.EventPage;
import io.leasehold.structures.internal.protocol.map.KeyCall;
import io.leasehold.structures.internal.protocol.map.ManagedProtocol;
import io.leasehold.structures.internal.protocol.map.Position;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Makes the calls of [ManagedProtocol] on one attachment. `ManagedService` is the other end.
public record ManagedCalls(CallLink link, String name) {
    public EventPage events(Position after, boolean withValues) {
        ByteBuffer request = CallLink.newRequest(false, 2 + 2 * Long.BYTES).put(EVENTS).putLong(after.log()).putLong(after.sequence())
                .put((byte) (withValues ? 1 : 0));
        return Decoder.read(link.insist("reading the events of '" + name + "'", request, false), EventPage::decode);
    }

    /// Makes one attempt.
    public @Nullable DeclineReason obstacle() {
        ByteBuffer results = link.isOpen() ? link.call(CallLink.newRequest(false, 1).put(OBSTACLE), false) : null;
        return results == null || !results.hasRemaining() ? null : new DeclineReason(results.get() != 0, results.getLong(),
                results.getLong());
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
        return ManagedProtocol.putTraits(CallLink.newRequest(true, 1 + TRAITS_BYTES).put(CONFIGURE), traits);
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
            return new KeyCall.Reply(ABSENT, 0, ChangeEvent.NONE);
        }
        ByteBuffer results = update.apply(onKey(call.code(), call.number(), call.key(), call.value()));
        KeyCall.Reply reply = new KeyCall.Reply(results.get(), results.getLong(), new byte[results.remaining()]);
        results.get(reply.value());
        if (call.lifeNanos() != 0 && reply.outcome() == GRANTED) {
            ByteBuffer _ = update.apply(onKey(RETIME, call.lifeNanos(), call.key(), ChangeEvent.NONE));
        }
        return reply;
    }

    public static ByteBuffer endLoads() {
        return CallLink.newRequest(true, 1).put(END_LOADS);
    }

    public static ByteBuffer onKey(byte code, long number, byte[] key, byte[] value) {
        ManagedProtocol.requireLengths(key.length, value.length);
        return CallLink.newRequest(true, 1 + Long.BYTES + 2 * Integer.BYTES + key.length + value.length).put(code).putLong(number)
                .putInt(key.length).put(key).putInt(value.length).put(value);
    }
}
