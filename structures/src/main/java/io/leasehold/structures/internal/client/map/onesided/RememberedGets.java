package io.leasehold.structures.internal.client.map.onesided;

import io.leasehold.lease.HeapKind;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.structures.Codec;
import io.leasehold.structures.internal.client.map.change.Change;
import io.leasehold.structures.internal.client.map.state.LocationCache;
import io.leasehold.structures.internal.client.map.state.MapContext;
import io.leasehold.structures.internal.format.map.BlockView;
import io.leasehold.structures.internal.format.map.BucketPair;
import io.leasehold.structures.internal.format.map.KeyValueBlock;
import io.leasehold.structures.internal.format.map.SlotWord;
import io.leasehold.structures.internal.memory.Access;
import io.leasehold.structures.internal.memory.BulkChange;
import io.leasehold.structures.internal.memory.LittleEndian;
import io.leasehold.structures.internal.memory.StaleAccess;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The gets of a batch whose places are remembered: one round trip, and for each as little work as there can be.
///
/// It does what [MapOperation] does first with such a key, by the same rules: READ the block, and the slot behind it; if the slot still
/// holds the word that was remembered, the block was the entry when the slot was read. Whatever turns out to be otherwise is left to
/// a [MapOperation]. For one thread; reused from batch to batch.
final class RememberedGets<K, V> {
    /// Where gets are a smaller part of a batch than one in so many, they are not worth a doorbell of their own.
    private static final int SHARE = 4;
    /// Longer keys are left, so that each get has its own room for one.
    private static final int KEY_BYTES_MAX = 64;
    /// Longer blocks are left: groups of them would be more than a doorbell should carry.
    private static final int BLOCK_BYTES_MAX = 1 << 14;

    private final MapContext<K, V> context;
    private final KeyPlace place;
    private final BucketPair pair;
    private final byte[] keyBytes = new byte[MapDriver.BATCH_KEYS * KEY_BYTES_MAX];
    private final MemorySegment keySegment = MemorySegment.ofArray(keyBytes);
    private final Get[] gets = new Get[MapDriver.BATCH_KEYS];
    private final Group[] groups = new Group[MapDriver.BATCH_KEYS / MapDriver.GROUP_KEYS];
    private int count;
    private int groupCount;
    private int takenCount;
    private @Nullable RuntimeException failure;
    /// What [LocationCache#touch] returned.
    @SuppressWarnings("unused")
    private long touched;

    /// One of them.
    private static final class Get {
        /// Where it has room for its key.
        private final int keyAt;
        private final LocationCache.Location location = new LocationCache.Location();
        private final BlockView view = new BlockView();
        private @Nullable MemorySegment key;
        /// Its place in the batch.
        private int number;
        private long hash;
        private long tag;
        /// The [Access#since()] of what it relies on.
        private long since;
        private int step;

        Get(int keyAt) {
            this.keyAt = keyAt;
        }
    }

    /// Those that share a doorbell: from the end of the group before to `end`.
    private static final class Group {
        private @Nullable Access access;
        private boolean isUnderway;
        private int end;
    }

    RememberedGets(MapContext<K, V> context) {
        this.context = context;
        place = new KeyPlace(context);
        pair = new BucketPair(context.shape());
        for (int i = 0; i < gets.length; i++) {
            gets[i] = new Get(i * KEY_BYTES_MAX);
        }
        for (int i = 0; i < groups.length; i++) {
            groups[i] = new Group();
        }
    }

    /// Which of the changes from `first` to before `end` are gets: a bit for each, the lowest for the first.
    static <V> long among(List<Change<V>> changes, int first, int end) {
        long gets = 0;
        for (int i = first; i < end; i++) {
            gets |= changes.get(i).isGet() ? 1L << i - first : 0;
        }
        return gets;
    }

    /// Whether so many gets of a batch of `size` are enough, and the map one where they can be carried out here.
    static boolean areWorthIt(MapContext<?, ?> context, int count, int size) {
        return count > 1 && SHARE * count >= size && !context.near().isOn() && !context.memory().isSpread();
    }

    /// Has the node begin with those of `wanted` that it can. [#takeNext], for each group, and [#close()] have to follow.
    ///
    /// @param wanted bits as of [#among]
    /// @return those that are on the way
    long post(List<K> keys, int first, long wanted) {
        long posted = 0;
        long left = wanted;
        while (left != 0) {
            int from = count;
            for (; left != 0 && count - from < MapDriver.GROUP_KEYS; left &= left - 1) {
                int number = Long.numberOfTrailingZeros(left);
                prepare(number, keys.get(first + number));
            }
            int before = groupCount;
            try {
                posted |= postGroup(from);
            } catch (LeaseException | IllegalStateException _) {
                // Whoever carries them out instead meets the same, and says what it means.
                drop(before, from);
            }
        }
        return posted;
    }

    /// Forgets the group that could not be posted.
    private void drop(int number, int from) {
        if (groupCount > number) {
            groupCount = number;
            end(groups[number]);
        }
        count = from;
    }

    private void prepare(int number, K key) {
        Codec<K> codec = context.codecs().keys();
        int length = codec.encodedBytes(key);
        if (length > KEY_BYTES_MAX) {
            return;
        }
        Get get = gets[count++];
        MemorySegment room = get.key;
        if (room == null || room.byteSize() != length) {
            room = keySegment.asSlice(get.keyAt, length);
            get.key = room;
        }
        codec.encode(key, room);
        get.number = number;
        get.hash = context.hasher().hashBytesToLong(keyBytes, get.keyAt, length);
        get.tag = context.locations().tag(keyBytes, get.keyAt, length);
    }

    /// Posts those from `from` on whose places are known; the others are dropped.
    private long postGroup(int from) {
        long sum = 0;
        for (int i = from; i < count; i++) {
            sum ^= context.locations().touch(gets[i].tag);
        }
        long since = Long.MAX_VALUE;
        long posted = 0;
        int known = from;
        for (int i = from; i < count; i++) {
            Get get = gets[i];
            if (isKnown(get)) {
                since = Math.min(since, get.since);
                posted |= 1L << get.number;
                gets[i] = gets[known];
                gets[known++] = get;
            }
        }
        count = known;
        for (int i = from; i < known; i++) {
            sum ^= context.memory().touch(SlotWord.address(gets[i].location.word()));
        }
        touched = sum;
        if (known > from) {
            Group group = groups[groupCount++];
            group.end = known;
            group.access = context.memory().access(since);
            addSteps(group.access, from, known);
            group.access.post();
            group.isUnderway = true;
        }
        return posted;
    }

    private boolean isKnown(Get get) {
        LocationCache.Location location = get.location;
        if (!context.locations().find(get.tag, location) || location.blockBytes() > BLOCK_BYTES_MAX || !context.isWorthTrying(location)) {
            return false;
        }
        // A slot of the key in the subtable that has it now will do, however long ago it was remembered.
        get.since = place.begin(get.hash);
        if (place.isKnown()) {
            pair.locate(get.hash);
            location.follow(pair, place.subtable());
            return true;
        }
        get.since = location.since();
        return context.memory().mayRely(location.slot(), get.since);
    }

    private void addSteps(Access access, int from, int end) {
        for (int i = from; i < end; i++) {
            LocationCache.Location location = gets[i].location;
            access.relyFrom(gets[i].since);
            gets[i].step = access.readGuessed(SlotWord.address(location.word()), location.blockBytes());
            access.read(HeapKind.INDEX, location.slot(), Long.BYTES);
        }
    }

    /// Whether there is a group whose answers [#takeNext] has not looked at.
    boolean isUnderway() {
        return takenCount < groupCount;
    }

    /// Waits for the answers to the next group, and gives them to the changes; see [#failure()].
    ///
    /// @param first as for [#post]
    /// @return a bit for each change that was on the way and is still to be carried out
    long takeNext(List<Change<V>> changes, int first) {
        int from = takenCount == 0 ? 0 : groups[takenCount - 1].end;
        try {
            return take(groups[takenCount++], from, changes, first);
        } catch (RuntimeException e) {
            failure = BulkChange.joined(failure, e);
            return 0;
        }
    }

    private long take(Group group, int from, List<Change<V>> changes, int first) {
        Access access = Objects.requireNonNull(group.access);
        group.isUnderway = false;
        boolean isStale = false;
        try {
            access.execute();
        } catch (StaleAccess | OutcomeUnknownException _) {
            isStale = true;
        }
        long left = 0;
        for (int i = from; i < group.end; i++) {
            Get get = gets[i];
            if (isStale || !take(access, get, changes.get(first + get.number))) {
                left |= 1L << get.number;
            }
        }
        return left;
    }

    /// What kept some from being carried out, of those that [#takeNext] did not return; `null` if nothing.
    @Nullable RuntimeException failure() {
        return failure;
    }

    private boolean take(Access access, Get get, Change<V> change) {
        LocationCache.Location location = get.location;
        MemorySegment block = access.data(get.step);
        BlockView view = get.view;
        view.of(block);
        boolean isSame = access.data(get.step + 1).get(LittleEndian.WORD, 0) == location.word();
        if (!isSame || !view.isKeyIntact() || !hasKey(get, block) || !view.isValueIntact()) {
            context.locations().remove(get.tag);
            return false;
        }
        context.codecs().check(block);
        if (context.expiry().isPast(KeyValueBlock.expiry(block))) {
            return false;
        }
        change.present(view.value());
        change.done();
        // After a lease has been replaced, the next update of the key needs a second round trip unless the location is confirmed.
        if (location.since() < get.since || !context.memory().mayRely(SlotWord.address(location.word()), location.since())) {
            context.locations().put(get.tag, location.slotWithBucket(), location.word(), location.blockBytes(), access.began());
        }
        return true;
    }

    private boolean hasKey(Get get, MemorySegment block) {
        int length = (int) Objects.requireNonNull(get.key).byteSize();
        return KeyValueBlock.hash(block) == get.hash && KeyValueBlock.keyBytes(block) == length && MemorySegment.mismatch(block,
                KeyValueBlock.HEADER_BYTES, KeyValueBlock.HEADER_BYTES + length, keySegment, get.keyAt, get.keyAt + length) < 0;
    }

    /// Ends whatever is on the way.
    void close() {
        for (int i = 0; i < groupCount; i++) {
            end(groups[i]);
        }
        groupCount = 0;
        takenCount = 0;
        count = 0;
        failure = null;
    }

    private static void end(Group group) {
        Access access = group.access;
        if (access == null) {
            return;
        }
        group.access = null;
        if (group.isUnderway) {
            group.isUnderway = false;
            try {
                access.execute();
            } catch (RuntimeException _) {
                // A failure is on its way to the caller already: this is only to have nothing on the way any more.
            }
        }
        try {
            access.close();
        } catch (LeaseException | IllegalStateException _) {
            // The session has ended, of which the caller learns otherwise.
        }
    }
}
