package io.leasehold.structures.internal.client.map.engine;

import static io.leasehold.structures.internal.protocol.map.MapProtocol.ABSENT;
import static io.leasehold.structures.internal.protocol.map.MapProtocol.EXPIRE;
import static io.leasehold.structures.internal.protocol.map.MapProtocol.KINDS;
import static io.leasehold.structures.internal.protocol.map.MapProtocol.LOCATION_BYTES;
import static io.leasehold.structures.internal.protocol.map.MapProtocol.NOT_RUN;
import static io.leasehold.structures.internal.protocol.map.MapProtocol.OPERATION_BYTES;
import static io.leasehold.structures.internal.protocol.map.MapProtocol.PRESENT;
import static io.leasehold.structures.internal.protocol.map.MapProtocol.TIME_BYTES;

import io.leasehold.lease.internal.resident.NoInline;
import io.leasehold.lease.internal.resident.ResidentCaller;
import io.leasehold.structures.Codec;
import io.leasehold.structures.internal.client.handle.CallLink;
import io.leasehold.structures.internal.client.map.state.ExpiryClock;
import io.leasehold.structures.internal.client.map.state.MapContext;
import io.leasehold.structures.internal.format.map.MapTraits;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import io.leasehold.structures.internal.protocol.map.Action;
import io.leasehold.structures.internal.protocol.map.Expired;
import io.leasehold.structures.internal.protocol.map.ManagedProtocol;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Has the node run the operations of a map, by `MapProtocol`. `MapService` is the other end. Thread-safe.
final class MapCalls<K, V> {
    private static final int OPERATIONS_MAX = 255;
    /// A request takes no further operation after so many bytes.
    private static final int FULL_BYTES = ResidentCaller.REQUEST_BYTES_MAX - 4 * StructureCalls.ENTRY_BYTES_MAX;
    /// A call keeps three numbers for each operation: its index in the batch, and the lengths of its key and its value.
    private static final int PLAN_INTS = 3;
    private static final ByteBuffer NO_MESSAGE = ByteBuffer.allocate(0);

    private final MapContext<K, V> context;
    private final Codec<K> keyCodec;
    private final Codec<V> valueCodec;
    private final CallLink link;

    MapCalls(MapContext<K, V> context, CallLink link) {
        this.context = context;
        keyCodec = context.codecs().keys();
        valueCodec = context.codecs().values();
        this.link = link;
    }

    /// See [CallLink#isReady].
    boolean isReady(boolean writes, int operations) {
        return link.isReady(writes, operations);
    }

    /// Runs some, all or none of the changes from `from` to before `to`, after [#isReady]. Those with a result are done afterwards.
    void run(List<K> keys, List<Change<V>> changes, int from, int to) {
        for (int next = from; next < to;) {
            next = new Call(keys, changes, next, to).make();
        }
    }

    /// As many of the changes as fit one request. Each of its three passes takes a step for each operation.
    private final class Call {
        private final List<K> keys;
        private final List<Change<V>> changes;
        private final int to;
        private final int[] plan;
        /// The first change that is not in the plan, or that the node has not run.
        private int next;
        private int planned;
        private int bytes;
        private boolean isUpdate;
        /// The place of the next operation in the plan.
        private int at;
        private @Nullable RuntimeException failure;
        /// The request, and then the response.
        private ByteBuffer message = NO_MESSAGE;

        Call(List<K> keys, List<Change<V>> changes, int from, int to) {
            this.keys = keys;
            this.changes = changes;
            this.to = to;
            next = from;
            plan = new int[PLAN_INTS * Math.min(to - from, link.hasEngine() ? OPERATIONS_MAX : MapDriver.BATCH_KEYS)];
        }

        /// Returns the index of the first change that is left for another call.
        int make() {
            NoInline.repeat(Call::planNext, this);
            ByteBuffer results = planned == 0 ? null : link.call(encode(), isUpdate);
            if (results == null) {
                return to;
            }
            getTime(results);
            message = results;
            at = 0;
            NoInline.repeat(Call::takeNext, this);
            if (failure != null) {
                throw failure;
            }
            if (next == plan[0]) {
                link.backOff();
                return to;
            }
            return next;
        }

        private boolean planNext() {
            Change<V> change = changes.get(next);
            int more = measure(keys.get(next), change);
            if (more > 0) {
                plan[planned] = next;
                planned += PLAN_INTS;
                bytes += more;
                isUpdate |= change.writes();
            }
            return ++next < to && planned < plan.length && bytes < FULL_BYTES;
        }

        /// Notes the lengths of an operation, and returns what it takes of a request; 0 if it is not to be called.
        private int measure(K key, Change<V> change) {
            MemorySegment expected = change.expectedBytes();
            if (change.isDone() || (change.kind().compares() && (expected == null || !link.hasEngine()))) {
                return 0;
            }
            MemorySegment stored = change.storedKey();
            int keyBytes = stored != null ? (int) stored.byteSize() : keyCodec.encodedBytes(key);
            MemorySegment value = change.storedValue();
            int valueBytes = value != null ? (int) value.byteSize()
                    : change.kind().hasValue() ? valueCodec.encodedBytes(change.value()) : 0;
            plan[planned + 1] = keyBytes;
            plan[planned + 2] = valueBytes;
            long entryBytes = (long) keyBytes + valueBytes;
            long expectedBytes = expected == null ? 0 : Integer.BYTES + expected.byteSize();
            if (context.root().traits().isManaged()) {
                ManagedProtocol.requireLengths(keyBytes, valueBytes);
                return expectedBytes > Integer.BYTES + MapTraits.ENTRY_BYTES_MAX ? 0 : (int) (OPERATION_BYTES + entryBytes + expectedBytes);
            }
            return Math.min(keyBytes, valueBytes) < 0 || Math.max(entryBytes, expectedBytes) > StructureCalls.ENTRY_BYTES_MAX ? 0
                    : (int) (OPERATION_BYTES + entryBytes + expectedBytes);
        }

        private ByteBuffer encode() {
            message = CallLink.newRequest(isUpdate, TIME_BYTES + 1 + bytes);
            int timeAt = message.position();
            message.position(timeAt + TIME_BYTES).put((byte) (planned / PLAN_INTS));
            NoInline.repeat(Call::encodeNext, this);
            return putTime(message.position(timeAt));
        }

        private boolean encodeNext() {
            Change<V> change = changes.get(plan[at]);
            MemorySegment whole = MemorySegment.ofArray(StructureCalls.arrayOf(message));
            message.put((byte) KINDS.indexOf(change.kind())).putLong(change.lifeNanos());
            MemorySegment stored = change.storedKey();
            MemorySegment key = StructureCalls.putRoom(message, whole, plan[at + 1]);
            if (stored != null) {
                key.copyFrom(stored);
            } else {
                keyCodec.encode(keys.get(plan[at]), key);
            }
            if (change.kind().hasValue()) {
                MemorySegment room = StructureCalls.putRoom(message, whole, plan[at + 2]);
                MemorySegment value = change.storedValue();
                if (value != null) {
                    room.copyFrom(value);
                } else {
                    valueCodec.encode(change.value(), room);
                }
                if (change.lifeNanos() > 0) {
                    // The handle's janitor has to know, also if the response is lost.
                    context.expiry().note();
                }
            } else {
                message.putInt(0);
            }
            MemorySegment expected = change.expectedBytes();
            if (expected != null) {
                StructureCalls.putRoom(message, whole, (int) expected.byteSize()).copyFrom(expected);
            }
            at += PLAN_INTS;
            return at < planned;
        }

        private boolean takeNext() {
            byte outcome = message.get();
            int length = StructureCalls.skipBytes(message.position(message.position() + LOCATION_BYTES));
            try {
                if (outcome == NOT_RUN) {
                    next = Math.min(next, plan[at]);
                } else {
                    conclude(changes.get(plan[at]), outcome, message, length);
                }
            } catch (RuntimeException e) {
                failure = MapDriver.joined(failure, e);
            }
            at += PLAN_INTS;
            return at < planned;
        }
    }

    private static void conclude(Change<?> change, byte outcome, ByteBuffer results, int length) {
        if (outcome == ABSENT) {
            change.absent();
            change.done();
            return;
        }
        MemorySegment expected = change.expectedBytes();
        MemorySegment value = expected != null && outcome == PRESENT ? expected
                : MemorySegment.ofArray(StructureCalls.arrayOf(results)).asSlice(results.position() - length, length);
        try {
            // An equal value may have other bytes. The one-sided engine changes it then.
            if (change.present(value) == Action.KEEP || outcome == PRESENT) {
                change.done();
            }
        } catch (RuntimeException e) {
            throw outcome == PRESENT && change.changesPresent() ? Change.withoutPrevious(e) : e;
        }
    }

    /// Has the node remove what has expired in the subtable of `suffix`, if this handle's writes would be calls.
    @Nullable Expired expire(long suffix) {
        if (!link.hasEngine() || !link.isOpen()) {
            return null;
        }
        ByteBuffer results = link.call(putTime(CallLink.newRequest(true, TIME_BYTES + 1 + Integer.BYTES)).put((byte) EXPIRE)
                .putInt((int) suffix), true);
        if (results == null) {
            return null;
        }
        getTime(results);
        return new Expired(results.get(), results.getInt(), results.getInt());
    }

    private ByteBuffer putTime(ByteBuffer into) {
        ExpiryClock expiry = context.expiry();
        boolean isInUse = expiry.isInUse();
        return into.put((byte) (isInUse ? 1 : 0)).putLong(isInUse ? expiry.now() : 0);
    }

    private void getTime(ByteBuffer from) {
        boolean isInUse = from.get() != 0;
        long nanos = from.getLong();
        if (isInUse) {
            context.expiry().advanceTo(nanos);
        }
    }
}
