package io.leasehold.structures.internal.client.map.onesided;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.structures.internal.client.map.change.Change;
import io.leasehold.structures.internal.client.map.state.LocationCache;
import io.leasehold.structures.internal.client.map.state.MapContext;
import io.leasehold.structures.internal.format.map.BucketPair;
import io.leasehold.structures.internal.format.map.SlotWord;
import io.leasehold.structures.internal.memory.Access;
import io.leasehold.structures.internal.memory.BulkChange;
import io.leasehold.structures.internal.memory.StaleAccess;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The gets of a batch whose places are remembered: one round trip, and for each as little work as there can be.
///
/// Each is a [RememberedGet]. Whatever turns out to be otherwise than remembered is left to a [MapOperation]. For one thread; reused from
/// batch to batch.
final class RememberedGets<K, V> {
    /// Where gets are a smaller part of a batch than one in so many, they are not worth a doorbell of their own.
    private static final int SHARE = 4;
    /// Longer blocks are left: groups of them would be more than a doorbell should carry.
    private static final int BLOCK_BYTES_MAX = 1 << 14;

    private final MapContext<K, V> context;
    private final KeyPlace place;
    private final BucketPair pair;
    private final List<Get<K, V>> gets = new ArrayList<>(MapDriver.BATCH_KEYS);
    private final Group[] groups = new Group[MapDriver.BATCH_KEYS / MapDriver.GROUP_KEYS];
    private int count;
    /// So many of the gets have had a key of this batch.
    private int begun;
    private int groupCount;
    private int takenCount;
    private @Nullable RuntimeException failure;
    /// What [LocationCache#touch] returned.
    @SuppressWarnings("unused")
    private long touched;

    /// One of them.
    private static final class Get<K, V> {

        private final RememberedGet<K, V> read;
        /// Its place in the batch.
        private int number;

        Get(MapContext<K, V> context) {
            read = new RememberedGet<>(context);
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
        return count > 1 && SHARE * count >= size && RememberedGet.suits(context);
    }

    /// Has the node begin with those of `wanted` that it can. [#takeNext], for each group, and [#close()] have to follow.
    ///
    /// @param wanted bits as of [#among]
    /// @return those that are on the way
    long post(List<K> keys, List<Change<V>> changes, int first, long wanted) {
        long posted = 0;
        long left = wanted;
        while (left != 0) {
            int from = count;
            for (; left != 0 && count - from < MapDriver.GROUP_KEYS; left &= left - 1) {
                int number = Long.numberOfTrailingZeros(left);
                prepare(number, keys.get(first + number), changes.get(first + number));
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

    private void prepare(int number, K key, Change<V> change) {
        if (count == gets.size()) {
            gets.add(new Get<>(context));
        }
        Get<K, V> get = gets.get(count++);
        begun = Math.max(begun, count);
        get.number = number;
        get.read.begin(key, change.storedKey());
    }

    /// Posts those from `from` on whose places are known; the others are dropped.
    private long postGroup(int from) {
        long sum = 0;
        for (int i = from; i < count; i++) {
            sum ^= context.locations().touch(gets.get(i).read.tag());
        }
        long since = Long.MAX_VALUE;
        long posted = 0;
        int known = from;
        for (int i = from; i < count; i++) {
            Get<K, V> get = gets.get(i);
            if (get.read.find(place, pair) && get.read.location().blockBytes() <= BLOCK_BYTES_MAX) {
                since = Math.min(since, get.read.since());
                posted |= 1L << get.number;
                Collections.swap(gets, i, known++);
            }
        }
        count = known;
        for (int i = from; i < known; i++) {
            sum ^= context.memory().touch(SlotWord.address(gets.get(i).read.location().word()));
        }
        touched = sum;
        if (known > from) {
            Group group = groups[groupCount++];
            group.end = known;
            group.access = context.memory().access(since);
            for (int i = from; i < known; i++) {
                gets.get(i).read.post(group.access);
            }
            group.access.post();
            group.isUnderway = true;
        }
        return posted;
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
            Get<K, V> get = gets.get(i);
            if (isStale || !take(access, get.read, changes.get(first + get.number))) {
                left |= 1L << get.number;
            }
        }
        return left;
    }

    /// What kept some from being carried out, of those that [#takeNext] did not return; `null` if nothing.
    @Nullable RuntimeException failure() {
        return failure;
    }

    private boolean take(Access access, RememberedGet<K, V> get, Change<V> change) {
        if (!get.take(access, change)) {
            get.forget();
            return false;
        }
        change.done();
        return true;
    }

    /// Ends whatever is on the way.
    void close() {
        for (int i = 0; i < groupCount; i++) {
            end(groups[i]);
        }
        for (int i = 0; i < begun; i++) {
            gets.get(i).read.end();
        }
        begun = 0;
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
