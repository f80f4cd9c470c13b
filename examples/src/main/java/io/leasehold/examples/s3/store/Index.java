package io.leasehold.examples.s3.store;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.util.concurrent.Striped;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.examples.s3.protocol.ErrorCode;
import io.leasehold.examples.s3.protocol.ObjectName;
import io.leasehold.examples.s3.protocol.S3Exception;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.locks.Lock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The buckets, each a B-tree of two levels in hash maps. Operations on a key are linearizable, and no server waits for another.
///
/// The range of a leaf never changes, and a leaf is frozen before it leaves its root. A leaf that is not frozen is therefore current,
/// even if a stale root led to it. To split or merge, a server freezes leaves, writes their successors and swaps the root. If it
/// dies meanwhile, the next writer that meets a frozen leaf replaces it. Thread-safe.
final class Index {
    static final int LEAF_HEADS_MAX = 128;

    private static final int LEAF_HEADS_MIN = LEAF_HEADS_MAX / 4;
    private static final int ROOT_BYTES_MAX = 1 << 20;
    private static final int CACHED_ROOT_BYTES = 4 * ROOT_BYTES_MAX;
    private static final int BUCKETS_MAX = 1000;
    private static final int ATTEMPTS_MAX = 256;
    private static final Duration LOCK_TIMEOUT = Duration.ofSeconds(20);

    private final ConcurrentMap<String, Root> buckets;
    private final ConcurrentMap<UUID, Leaf> leaves;
    private final Supplier<UUID> ids;
    private final Cache<String, Root> roots = CacheBuilder.newBuilder().concurrencyLevel(1).maximumWeight(CACHED_ROOT_BYTES)
            .<String, Root>weigher((_, root) -> root.sizeBytes()).build();
    /// The threads of one server take turns at a leaf only to save failed swaps.
    private final Striped<Lock> turns = Striped.lock(256);

    /// Computes the next head of a key, where `null` stands for none. It may run several times, each after a read of the key's leaf.
    interface Change {
        @Nullable Head apply(@Nullable Head current);
    }

    /// A leaf that was current when it was read, with a root that names it.
    record Place(Root root, int position, Leaf leaf) {
        UUID id() {
            return root.branches().get(position).leaf();
        }

        /// Where the next leaf begins, if there is one.
        @Nullable String high() {
            return position + 1 < root.branches().size() ? root.branches().get(position + 1).low() : null;
        }
    }

    Index(Tables tables, Supplier<UUID> ids) {
        this.buckets = tables.buckets();
        this.leaves = tables.leaves();
        this.ids = ids;
    }

    void requireNoBucket(String bucket) {
        if (buckets.containsKey(bucket)) {
            throw bucketExists();
        }
    }

    void createBucket(String bucket, long nowMillis) {
        if (buckets.size() >= BUCKETS_MAX && !buckets.containsKey(bucket)) {
            throw ErrorCode.TOO_MANY_BUCKETS.because("A store has at most " + BUCKETS_MAX + " buckets.");
        }
        if (buckets.putIfAbsent(bucket, new Root(ids.get(), nowMillis, List.of(new Root.Branch("", Leaf.NONE_ID)))) != null) {
            throw bucketExists();
        }
    }

    private static S3Exception bucketExists() {
        return ErrorCode.BUCKET_ALREADY_OWNED_BY_YOU.because("The bucket exists already.");
    }

    /// Freezes the leaves first, so that no object can arrive between the check and the removal.
    void deleteBucket(String bucket) {
        for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
            Root root = load(bucket);
            for (Root.Branch branch : root.branches()) {
                requireEmpty(read(branch.leaf()));
            }
            root.branches().forEach(branch -> requireEmpty(freeze(branch.leaf())));
            if (buckets.remove(bucket, root)) {
                drop(root.branches());
                return;
            }
        }
        throw contended();
    }

    /// When each bucket was created, by name.
    SortedMap<String, Long> buckets() {
        SortedMap<String, Long> created = new TreeMap<>();
        buckets.forEach((name, root) -> created.put(name, root.createdMillis()));
        return created;
    }

    @Nullable Head get(ObjectName name) {
        return locate(name.bucket(), name.key()).leaf().get(name.key());
    }

    /// Reads the leaf whose range has `key`.
    Place locate(String bucket, String key) {
        Root root = cached(bucket);
        for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
            UUID id = root.leafOf(key);
            Leaf leaf = read(id);
            if (leaf == null || leaf.isFrozen()) {
                root = load(bucket);
            }
            if (leaf != null && root.leafOf(key).equals(id)) {
                return new Place(root, root.position(key), leaf);
            }
        }
        throw contended();
    }

    /// Changes a key atomically, and returns its previous head.
    @Nullable Head update(ObjectName name, Change change) {
        return write(name, change, false);
    }

    /// Makes every update of the key fail that has read its leaf and not yet swapped it, and returns the key's head.
    @Nullable Head fence(ObjectName name) {
        return write(name, current -> current, true);
    }

    /// Removes the leaves that a failed split or merge has left behind.
    void reclaimLeaves() {
        leaves.forEach((id, leaf) -> {
            Root known = roots.getIfPresent(leaf.bucket());
            if (leaf.isFrozen() || known == null || !names(known, id)) {
                Root root = reload(leaf.bucket());
                if (root == null || (!root.stamp().equals(leaf.parent()) && !names(root, id))) {
                    leaves.remove(id);
                }
            }
        });
    }

    private @Nullable Head write(ObjectName name, Change change, boolean evenIfUnchanged) {
        Lock turn = turns.get(cached(name.bucket()).leafOf(name.key()));
        if (!Uninterruptibles.tryLockUninterruptibly(turn, LOCK_TIMEOUT)) {
            throw contended();
        }
        try {
            for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
                Place place = locate(name.bucket(), name.key());
                Head current = place.leaf().get(name.key());
                Head next = change.apply(current);
                // No swap succeeds on a frozen leaf, and replacing it would need memory that a full store lacks.
                boolean needsFence = evenIfUnchanged && !place.leaf().isFrozen();
                if ((Objects.equals(current, next) && !needsFence) || swap(name, place, next)) {
                    return current;
                }
            }
            throw contended();
        } finally {
            turn.unlock();
        }
    }

    private boolean swap(ObjectName name, Place place, @Nullable Head next) {
        Leaf changed = place.leaf().with(name.key(), next);
        boolean overflows = changed.heads().size() > LEAF_HEADS_MAX;
        if (overflows && load(name.bucket()).sizeBytes() >= ROOT_BYTES_MAX) {
            throw ErrorCode.INSUFFICIENT_STORAGE.because("The index of the bucket is full; delete objects, or use another bucket.");
        }
        if (overflows || place.leaf().isFrozen()) {
            rebuild(name, place.id(), 1);
            return false;
        }
        if (!leaves.replace(place.id(), place.leaf(), changed)) {
            return false;
        }
        if (next == null && changed.heads().size() < LEAF_HEADS_MIN && place.root().branches().size() > 1) {
            Cleanup.attempt(() -> rebuild(name, place.id(), 2));
        }
        return true;
    }

    /// Tries once to replace `count` adjacent leaves, among them `id`, by one or two that are neither nearly full nor nearly empty.
    private void rebuild(ObjectName name, UUID id, int count) {
        Root root = load(name.bucket());
        if (!root.leafOf(name.key()).equals(id) || root.branches().size() < count) {
            return;
        }
        int first = Math.min(root.position(name.key()), root.branches().size() - count);
        List<Root.Branch> old = root.branches().subList(first, first + count);
        List<Head> heads = new ArrayList<>();
        for (Root.Branch branch : old) {
            Leaf frozen = freeze(branch.leaf());
            if (frozen == null) {
                return;
            }
            heads.addAll(frozen.heads());
        }
        int cut = heads.size() > LEAF_HEADS_MAX - LEAF_HEADS_MIN ? heads.size() / 2 : heads.size();
        List<Root.Branch> fresh = new ArrayList<>(List.of(create(name.bucket(), root, old.getFirst().low(), heads.subList(0, cut))));
        if (cut < heads.size()) {
            String low = KeyOrder.separator(heads.get(cut - 1).key(), heads.get(cut).key());
            fresh.add(create(name.bucket(), root, low, heads.subList(cut, heads.size())));
        }
        List<Root.Branch> branches = new ArrayList<>(root.branches());
        branches.subList(first, first + count).clear();
        branches.addAll(first, fresh);
        Root next = new Root(ids.get(), root.createdMillis(), branches);
        if (buckets.replace(name.bucket(), root, next)) {
            roots.put(name.bucket(), next);
            drop(old);
        } else {
            drop(fresh);
        }
    }

    private Root.Branch create(String bucket, Root parent, String low, List<Head> heads) {
        UUID id = ids.get();
        leaves.put(id, new Leaf(bucket, parent.stamp(), 0, false, heads));
        return new Root.Branch(low, id);
    }

    private void drop(List<Root.Branch> branches) {
        Cleanup.attempt(() -> branches.forEach(branch -> leaves.remove(branch.leaf())));
    }

    /// Returns `null` if the leaf has been replaced and removed.
    private @Nullable Leaf freeze(UUID id) {
        Leaf leaf = read(id);
        return leaf == null || leaf.isFrozen() ? leaf : leaves.computeIfPresent(id, (_, current) -> current.frozen());
    }

    private @Nullable Leaf read(UUID id) {
        return id.equals(Leaf.NONE_ID) ? Leaf.NONE : leaves.get(id);
    }

    private Root cached(String bucket) {
        Root root = roots.getIfPresent(bucket);
        return root != null ? root : load(bucket);
    }

    private Root load(String bucket) {
        Root root = reload(bucket);
        if (root == null) {
            throw ErrorCode.NO_SUCH_BUCKET.because("The bucket does not exist.");
        }
        return root;
    }

    private @Nullable Root reload(String bucket) {
        Root root = buckets.get(bucket);
        if (root == null) {
            roots.invalidate(bucket);
        } else {
            roots.put(bucket, root);
        }
        return root;
    }

    private static boolean names(Root root, UUID leaf) {
        return root.branches().stream().anyMatch(branch -> branch.leaf().equals(leaf));
    }

    private static void requireEmpty(@Nullable Leaf leaf) {
        if (leaf != null && !leaf.heads().isEmpty()) {
            throw ErrorCode.BUCKET_NOT_EMPTY.because("The bucket has objects.");
        }
    }

    private static S3Exception contended() {
        return ErrorCode.SLOW_DOWN.because("Too many requests change this part of the bucket; try again.");
    }
}
