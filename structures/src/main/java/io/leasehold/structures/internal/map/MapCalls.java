package io.leasehold.structures.internal.map;

import io.leasehold.structures.internal.handle.CallLink;
import io.leasehold.structures.internal.handle.StructureCalls;
import io.leasehold.structures.internal.map.layout.SlotWord;
import io.leasehold.structures.internal.map.state.ExpiryClock;
import io.leasehold.structures.internal.map.state.LocationCache;
import io.leasehold.structures.internal.map.state.MapContext;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Has the node run those operations of a map that would take more than one round trip. [MapService] is the other end. Thread-safe.
///
/// ```
/// operations = time count:u8 (kind:u8 life:u64 key:bytes value:bytes)*
/// results    = time (outcome:u8 word:u64 slot:u64 blockBytes:u32 previous:bytes)*
/// time       = 0:u8 0:u64 | 1:u8 nanos:u64
/// ```
/// The results say where each entry is, with the bucket in the low bits of `slot`. The next operation on its key then takes one round trip
/// without the node's help. While cached locations are often stale, all operations are called.
final class MapCalls<K, V> {
    /// The code of a kind is its index here.
    static final List<Change.Kind> KINDS = List.of(Change.Kind.GET, Change.Kind.CONTAINS, Change.Kind.PUT, Change.Kind.SET,
            Change.Kind.PUT_IF_ABSENT, Change.Kind.REPLACE, Change.Kind.REMOVE, Change.Kind.DELETE);
    static final byte NOT_RUN = 0;
    static final byte ABSENT = 1;
    static final byte PRESENT = 2;
    static final int TIME_BYTES = 1 + Long.BYTES;
    static final byte[] NO_VALUE = {};

    private final MapContext<K, V> context;
    private final CallLink link;

    private final class Called {
        final Change<V> change;
        final byte[] key;
        final long tag;
        byte[] value = NO_VALUE;

        Called(Change<V> change, byte[] key) {
            this.change = change;
            this.key = key;
            tag = context.locations().tag(key, 0, key.length);
        }
    }

    MapCalls(MapContext<K, V> context, CallLink link) {
        this.context = context;
        this.link = link;
    }

    boolean isUsed() {
        return link.isUsed();
    }

    /// Runs some, all or none of the changes with one call. Those that have their result are done afterwards.
    void run(List<K> keys, List<Change<V>> changes) {
        List<Called> called = new ArrayList<>(keys.size());
        LocationCache.Location location = new LocationCache.Location();
        boolean gains = link.isForced() || context.locations().misses().isHigh();
        for (int i = 0; i < keys.size(); i++) {
            Called one = admit(keys.get(i), changes.get(i));
            if (one != null) {
                called.add(one);
                gains = gains || !takesOneRoundTrip(one, location);
            }
        }
        if (gains && !called.isEmpty() && link.isReady()) {
            CallLink.Response response = link.call(encode(called), called.stream().anyMatch(one -> one.change.writes()));
            if (response != null) {
                take(called, response);
            }
        }
    }

    private boolean takesOneRoundTrip(Called one, LocationCache.Location location) {
        return context.locations().find(one.tag, location) && context.isWorthTrying(location) && (!one.change.writes()
                || (one.change.isEager() && context.memory().mayRely(SlotWord.address(location.word()), location.since())));
    }

    private @Nullable Called admit(K key, Change<V> change) {
        if (change.isDone() || change.isConditional()) {
            return null;
        }
        MemorySegment stored = change.storedKey();
        long bytes = stored != null ? stored.byteSize() : context.codecs().keys().encodedBytes(key);
        bytes += change.hasValue() ? context.codecs().values().encodedBytes(change.value()) : 0;
        if (bytes > StructureCalls.ENTRY_BYTES_MAX) {
            return null;
        }
        return new Called(change,
                stored != null ? stored.toArray(ValueLayout.JAVA_BYTE) : StructureCalls.encode(context.codecs().keys(), key));
    }

    private byte[] encode(List<Called> called) {
        int bytes = TIME_BYTES + 1;
        for (Called one : called) {
            one.value = one.change.hasValue() ? StructureCalls.encode(context.codecs().values(), one.change.value()) : NO_VALUE;
            bytes += 1 + Long.BYTES + StructureCalls.sizeOf(one.key) + StructureCalls.sizeOf(one.value);
            if (one.change.hasValue() && one.change.lifeNanos() != 0) {
                // The handle's janitor has to know, also if the response is lost.
                context.expiry().advanceTo(context.expiry().now());
            }
        }
        ByteBuffer operations = ByteBuffer.allocate(bytes);
        putTime(operations, context.expiry());
        operations.put((byte) called.size());
        for (Called one : called) {
            operations.put((byte) KINDS.indexOf(one.change.kind())).putLong(one.change.lifeNanos());
            StructureCalls.putBytes(operations, one.key);
            StructureCalls.putBytes(operations, one.value);
        }
        return operations.array();
    }

    private void take(List<Called> called, CallLink.Response response) {
        ByteBuffer results = response.results();
        getTime(results, context.expiry());
        LocationCache.Location location = new LocationCache.Location();
        RuntimeException failure = null;
        for (Called one : called) {
            byte outcome = results.get();
            long word = results.getLong();
            long slot = results.getLong();
            int blockBytes = results.getInt();
            byte[] previous = StructureCalls.getBytes(results);
            if (outcome == NOT_RUN) {
                link.backOff();
                continue;
            }
            noteMiss(one, slot, word, location);
            if (word == 0) {
                context.locations().remove(one.tag);
            } else {
                context.locations().put(one.tag, slot, word, blockBytes, response.since());
            }
            try {
                conclude(one.change, outcome == PRESENT ? previous : null);
            } catch (RuntimeException e) {
                failure = MapDriver.joined(failure, e);
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    /// A response shows at no cost whether the cached location would have been right. After a write only its position can tell.
    private void noteMiss(Called one, long slot, long word, LocationCache.Location location) {
        if (word != 0 && context.locations().find(one.tag, location)) {
            context.locations().misses().note(location.hasPositionOf(slot) && (one.change.writes() || location.word() == word));
        }
    }

    private static void conclude(Change<?> change, byte @Nullable [] previous) {
        try {
            if (previous == null) {
                change.absent();
            } else {
                change.present(MemorySegment.ofArray(previous));
            }
            change.done();
        } catch (RuntimeException e) {
            throw change.changesPresent() ? Change.withoutPrevious(e) : e;
        }
    }

    static void putTime(ByteBuffer into, ExpiryClock expiry) {
        boolean isInUse = expiry.isInUse();
        into.put((byte) (isInUse ? 1 : 0)).putLong(isInUse ? expiry.now() : 0);
    }

    static void getTime(ByteBuffer from, ExpiryClock expiry) {
        boolean isInUse = from.get() != 0;
        long nanos = from.getLong();
        if (isInUse) {
            expiry.advanceTo(nanos);
        }
    }
}
