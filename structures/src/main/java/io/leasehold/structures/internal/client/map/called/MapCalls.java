package io.leasehold.structures.internal.client.map.called;

import static io.leasehold.structures.internal.protocol.map.MapProtocol.ABSENT;
import static io.leasehold.structures.internal.protocol.map.MapProtocol.EXPIRE;
import static io.leasehold.structures.internal.protocol.map.MapProtocol.KINDS;
import static io.leasehold.structures.internal.protocol.map.MapProtocol.LOCATION_BYTES;
import static io.leasehold.structures.internal.protocol.map.MapProtocol.NOT_RUN;
import static io.leasehold.structures.internal.protocol.map.MapProtocol.OPERATION_BYTES;
import static io.leasehold.structures.internal.protocol.map.MapProtocol.PRESENT;
import static io.leasehold.structures.internal.protocol.map.MapProtocol.TIME_BYTES;

import com.google.common.primitives.Bytes;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.internal.resident.NoInline;
import io.leasehold.lease.internal.resident.ResidentCaller;
import io.leasehold.structures.Codec;
import io.leasehold.structures.internal.client.handle.CallLink;
import io.leasehold.structures.internal.client.map.change.Change;
import io.leasehold.structures.internal.client.map.change.ScannedEntry;
import io.leasehold.structures.internal.client.map.state.ExpiryClock;
import io.leasehold.structures.internal.client.map.state.MapContext;
import io.leasehold.structures.internal.format.map.FirstSubtables;
import io.leasehold.structures.internal.format.map.KeyValueBlock;
import io.leasehold.structures.internal.format.map.MapPlan;
import io.leasehold.structures.internal.format.map.MapTraits;
import io.leasehold.structures.internal.memory.BulkChange;
import io.leasehold.structures.internal.memory.FormatUpgrade;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import io.leasehold.structures.internal.protocol.map.Action;
import io.leasehold.structures.internal.protocol.map.ChangeKind;
import io.leasehold.structures.internal.protocol.map.Expired;
import io.leasehold.structures.internal.protocol.map.ManagedProtocol;
import io.leasehold.structures.internal.protocol.map.MapProtocol;
import io.leasehold.structures.internal.protocol.map.ScanPage;
import io.leasehold.structures.internal.value.ArrayCodec;
import io.leasehold.structures.internal.value.Stored;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Has the node run the operations of a map, by `MapProtocol`. `MapService` is the other end. Thread-safe.
public final class MapCalls<K, V> {
    /// The most operations in a call to a node of 0.3.0 or 0.4.0, and to one of 0.2.0.
    private static final int RELEASED_OPERATIONS_MAX = 255;
    private static final int FIRST_OPERATIONS_MAX = 64;
    /// A request takes no further operation after so many bytes.
    private static final int FULL_BYTES = ResidentCaller.REQUEST_BYTES_MAX - 4 * StructureCalls.ENTRY_BYTES_MAX;
    /// A call keeps the encodings of each operation's key, value and expected value.
    private static final int PARTS = 3;
    private static final byte[] NOTHING = {};
    private static final ByteBuffer NO_MESSAGE = ByteBuffer.allocate(0);

    private final MapContext<K, V> context;
    private final Codec<K> keyCodec;
    private final Codec<V> valueCodec;
    private final CallLink link;
    private final boolean isComplete;
    private final int operationsMax;

    /// Some entries of a scan.
    ///
    /// @param next the position of the next page, or [ScanPage#END]
    public record Page<K, V>(List<ScannedEntry<K, V>> entries, int next) {
    }

    public MapCalls(MapContext<K, V> context, CallLink link) {
        this.context = context;
        keyCodec = context.codecs().keys();
        valueCodec = context.codecs().values();
        this.link = link;
        isComplete = link.isComplete();
        operationsMax = isComplete ? StructureCalls.BATCH_MAX : link.hasEngine() ? RELEASED_OPERATIONS_MAX : FIRST_OPERATIONS_MAX;
    }

    /// Runs some, all or none of the changes from `from` to before `to`, if the link [is ready][CallLink#isReady], and returns whether all
    /// are done.
    public boolean tryRun(List<K> keys, List<Change<V>> changes, int from, int to) {
        if (link.isReady(Change.anyWrites(changes, from, to), to - from)) {
            run(keys, changes, from, to);
        }
        return Change.firstUndone(changes, from, to) == to;
    }

    /// Runs some, all or none of the changes from `from` to before `to`. Those with a result are done afterwards.
    public void run(List<K> keys, List<Change<V>> changes, int from, int to) {
        for (int next = from; next < to;) {
            next = new Call(keys, changes, next, to).make();
        }
    }

    /// As many of the changes as fit one request. Each of its three passes takes a step for each operation.
    private final class Call {
        private final List<K> keys;
        private final List<Change<V>> changes;
        private final int to;
        /// The index of each operation in the batch.
        private final int[] plan;
        private final byte[][] parts;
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
            plan = new int[Math.min(to - from, operationsMax)];
            parts = new byte[PARTS * plan.length][];
        }

        /// Returns the index of the first change that is left for another call.
        int make() {
            NoInline.repeat(Call::planNext, this);
            ByteBuffer results = planned == 0 ? null : send(encode());
            if (results == null) {
                return to;
            }
            getTime(results);
            link.recycle(message);
            message = results;
            at = 0;
            NoInline.repeat(Call::takeNext, this);
            if (failure != null) {
                throw failure;
            }
            link.recycle(results);
            return next == plan[0] ? to : next;
        }

        private @Nullable ByteBuffer send(ByteBuffer request) {
            if (!isUpdate || !isComplete || context.root().traits().isManaged()) {
                return link.call(request, isUpdate);
            }
            try {
                return link.callForMemory(request);
            } catch (CapacityException e) {
                // The other operations may need no memory, and a conditional one may turn out to need none.
                ChangeKind kind = changes.get(plan[0]).kind();
                if (plan[0] < to - 1 || (kind != ChangeKind.SET && kind != ChangeKind.PUT)) {
                    return null;
                }
                throw e;
            }
        }

        private boolean planNext() {
            Change<V> change = changes.get(next);
            int more = encodeParts(keys.get(next), change);
            if (more > 0) {
                plan[planned++] = next;
                bytes += more;
                isUpdate |= change.writes();
                if (change.lifeNanos() > 0 && change.kind().hasValue()) {
                    // The handle's janitor has to know, also if the response is lost.
                    context.expiry().note();
                }
            }
            return ++next < to && planned < plan.length && bytes < FULL_BYTES;
        }

        /// Returns what an operation takes of a request; 0 if it is not to be called.
        private int encodeParts(K key, Change<V> change) {
            MemorySegment known = change.expectedBytes();
            if (change.isDone() || (change.kind().compares() && (known == null || !link.hasEngine()))) {
                return 0;
            }
            MemorySegment storedKey = change.storedKey();
            MemorySegment storedValue = change.storedValue();
            byte[] keyBytes = storedKey != null ? Codec.BYTES.decode(storedKey) : ArrayCodec.view(keyCodec, key);
            byte[] value = !change.kind().hasValue() ? NOTHING
                    : storedValue != null ? Codec.BYTES.decode(storedValue) : ArrayCodec.view(valueCodec, change.value());
            if (!mayCall(keyBytes.length, value.length, known == null ? 0 : known.byteSize())) {
                return 0;
            }
            byte[] expected = known == null ? NOTHING : Codec.BYTES.decode(known);
            parts[PARTS * planned] = keyBytes;
            parts[PARTS * planned + 1] = value;
            parts[PARTS * planned + 2] = expected;
            return OPERATION_BYTES + keyBytes.length + value.length + (known == null ? 0 : Integer.BYTES + expected.length);
        }

        private ByteBuffer encode() {
            message = link.newLongRequest(isUpdate, TIME_BYTES + (isComplete ? 1 + Short.BYTES : 1) + bytes);
            if (isComplete) {
                putTime(message.put(MapProtocol.BATCH)).putShort((short) planned);
            } else {
                putTime(message).put((byte) planned);
            }
            NoInline.repeat(Call::encodeNext, this);
            return message;
        }

        private boolean encodeNext() {
            Change<V> change = changes.get(plan[at]);
            message.put((byte) KINDS.indexOf(change.kind())).putLong(change.lifeNanos());
            for (int part = 0; part < (change.kind().compares() ? PARTS : PARTS - 1); part++) {
                StructureCalls.putBytes(message, parts[PARTS * at + part]);
            }
            return ++at < planned;
        }

        private boolean takeNext() {
            byte outcome = message.get();
            int length = StructureCalls.skipBytes(isComplete ? message : message.position(message.position() + LOCATION_BYTES));
            try {
                if (outcome == NOT_RUN) {
                    next = Math.min(next, plan[at]);
                } else {
                    conclude(changes.get(plan[at]), outcome, message, length);
                }
            } catch (RuntimeException e) {
                failure = BulkChange.joined(failure, e);
            }
            return ++at < planned;
        }
    }

    private boolean mayCall(int keyBytes, int valueBytes, long expectedBytes) {
        if (context.root().traits().isManaged()) {
            ManagedProtocol.requireLengths(keyBytes, valueBytes);
            return expectedBytes <= MapTraits.ENTRY_BYTES_MAX;
        }
        if (!isComplete) {
            return Math.max((long) keyBytes + valueBytes, Integer.BYTES + expectedBytes) <= StructureCalls.ENTRY_BYTES_MAX;
        }
        if (keyBytes > KeyValueBlock.KEY_BYTES_MAX || Math.max(valueBytes, expectedBytes) > StructureCalls.VALUE_BYTES_MAX) {
            return false;
        }
        if (valueBytes > FormatUpgrade.RELEASED_VALUE_BYTES_MAX) {
            context.upgrade().requireFor(context.memory(), valueBytes, link.root()::tryUpgradeMap);
        }
        return true;
    }

    private static void conclude(Change<?> change, byte outcome, ByteBuffer results, int length) {
        if (outcome == ABSENT) {
            change.absent();
            change.done();
            return;
        }
        MemorySegment expected = change.expectedBytes();
        try {
            Action action = expected != null && outcome == PRESENT ? change.present(expected)
                    : change.presentIn(StructureCalls.arrayOf(results), results.position() - length, length);
            // An equal value may have other bytes. It is left to the caller then.
            if (action == Action.KEEP || outcome == PRESENT) {
                change.done();
            }
        } catch (RuntimeException e) {
            throw outcome == PRESENT && change.changesPresent() ? Change.withoutPrevious(e) : e;
        }
    }

    /// The number of entries; negative if the node has not told it.
    public long tryCount() {
        ByteBuffer results = isComplete && link.isReady(false, 1) ? link.call(CallLink.newRequest(false, 1).put(MapProtocol.SIZE), false)
                : null;
        return results == null ? -1 : results.getLong();
    }

    /// Returns `null` if the node has not made the page.
    public @Nullable Page<K, V> tryScan(ScanPage page) {
        if (!isComplete || !link.isReady(false, 1)) {
            return null;
        }
        ByteBuffer request = putTime(CallLink.newRequest(false, 1 + TIME_BYTES + ScanPage.BYTES).put(MapProtocol.SCAN));
        page.encode(request);
        ByteBuffer results = link.call(request, false);
        if (results == null) {
            return null;
        }
        getTime(results);
        List<ScannedEntry<K, V>> entries = new ArrayList<>();
        int next = ScanPage.read(results, (key, value, lifeNanos) -> entries.add(new ScannedEntry<>(
                new Stored<>(ArrayCodec.decode(keyCodec, key, 0, key.length), MemorySegment.ofArray(key)), valueCodec,
                MemorySegment.ofArray(value), lifeNanos)));
        link.recycle(results);
        return new Page<>(entries, next);
    }

    /// What has a node create a map; `null` if its first subtables are too many for that.
    public static byte @Nullable [] creationOf(MapPlan plan) {
        return !FirstSubtables.areOneBlock(plan.shape(), plan.depth()) ? null : Bytes.concat(
                new byte[] {StructureCalls.MAP, (byte) plan.depth()}, plan.header().toArray(ValueLayout.JAVA_BYTE));
    }

    /// Whether the node does all the work of this handle's janitor.
    public boolean cleansAll() {
        return isComplete && link.isChosen();
    }

    /// Has the node change a word of the janitor if that is `expected` and no client has the role by a lease, and returns whether it has.
    /// The link must [be ready][CallLink#isReady].
    public boolean trySwapJanitorWord(long address, long expected, long desired) {
        ByteBuffer results = link.call(CallLink.newRequest(true, 2 + 2 * Long.BYTES).put(MapProtocol.JANITOR)
                .put((byte) (address == context.root().janitorAddress() ? 0 : 1)).putLong(expected).putLong(desired), true);
        return results != null && results.get() != 0;
    }

    /// Has the node remove what has expired in the subtable of `suffix`, if this handle has written by calls.
    ///
    /// @param mayOnlyLook whether it is enough for another handle to learn that entries expire
    public @Nullable Expired expire(long suffix, boolean mayOnlyLook) {
        boolean removes = link.hasEngine() && link.isOpen();
        if (!removes && !(mayOnlyLook && cleansAll())) {
            return null;
        }
        ByteBuffer results = link.call(putTime(CallLink.newRequest(removes, TIME_BYTES + 1 + Integer.BYTES)).put((byte) EXPIRE)
                .putInt((int) suffix), removes);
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
