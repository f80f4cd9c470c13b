package io.leasehold.structures.internal.client.map.onesided;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.structures.Protection;
import io.leasehold.structures.internal.client.map.change.Change;
import io.leasehold.structures.internal.client.map.state.MapContext;
import io.leasehold.structures.internal.format.map.BucketPair;
import io.leasehold.structures.internal.format.map.HashBits;
import io.leasehold.structures.internal.format.map.SlotWord;
import io.leasehold.structures.internal.memory.Access;
import io.leasehold.structures.internal.memory.StaleAccess;
import org.jspecify.annotations.Nullable;

/// The fast path of a get of one key: it reads at the cached slot address, or else through the key's buckets.
///
/// It makes one attempt, by the rules of [MapOperation], and leaves to that class whatever needs another: a stale directory, a lease that
/// has ended or is too young, or a damaged block. Not thread-safe; reused from key to key.
final class ShortGet<K, V> {

    private static final System.Logger LOG = System.getLogger(ShortGet.class.getName());
    private static final int NO_CLAIM = -1;

    private final MapContext<K, V> context;
    private final RememberedGet<K, V> get;
    private final KeyPlace place;
    private final BucketPair pair;
    private final Candidates candidates;
    private final Change<V> result;
    /// A block under a lease of its own counts only if its bucket is read again behind it, which is left to a [MapOperation].
    private final boolean maySearch;

    ShortGet(MapContext<K, V> context) {
        this.context = context;
        get = new RememberedGet<>(context);
        place = new KeyPlace(context);
        pair = new BucketPair(context.shape());
        candidates = new Candidates(pair);
        result = Change.get(context.codecs().values());
        maySearch = context.options().protection() != Protection.BLOCK;
    }

    /// Looks for the entry of a key.
    ///
    /// @return whether [#takeValue()] has the result
    boolean tryGet(K key) {
        try {
            get.begin(key, null);
            boolean isRemembered = get.find(place, pair);
            return (isRemembered || (maySearch && place.isKnown())) && read(isRemembered);
        } finally {
            get.end();
            candidates.clear();
        }
    }

    /// The value that was found, once; `null` if the key has no entry.
    @Nullable V takeValue() {
        return result.takePrevious();
    }

    private boolean read(boolean isRemembered) {
        Access access = context.memory().access(get.since());
        try {
            return (isRemembered && readRemembered(access)) || (maySearch && place.isKnown() && search(access));
        } catch (StaleAccess | OutcomeUnknownException _) {
            // The place may lie in a chunk that has gone back to the node.
            get.forget();
            return false;
        } finally {
            close(access);
        }
    }

    private boolean readRemembered(Access access) {
        // If another client has updated the entry, reading that block saves the round trip for the buckets.
        if (readPlace(access) || (get.followUpdate(access) && readPlace(access))) {
            return true;
        }
        get.forget();
        return false;
    }

    private boolean readPlace(Access access) {
        access.next();
        get.post(access);
        access.execute();
        return get.take(access, result);
    }

    private boolean search(Access access) {
        BlockImage<K, V> image = get.image();
        access.next();
        int position = pair.post(access, place.subtable());
        access.execute();
        pair.take(access, position);
        if (pair.state(image.hash()) != BucketPair.State.LIVE) {
            return false;
        }
        candidates.collect(HashBits.fingerprint(image.hash()), NO_CLAIM, image, true);
        Candidates.Finding finding = candidates.isEmpty() ? Candidates.Finding.COMPLETE : readCandidates(access);
        if (finding == Candidates.Finding.MORE) {
            finding = readCandidates(access);
        }
        if (finding != Candidates.Finding.COMPLETE) {
            return false;
        }
        int match = candidates.match();
        if (match < 0) {
            result.absent();
        } else if (get.answer(candidates.matchBlock(), result) && !SlotWord.isFrozen(pair.word(match))) {
            context.locations().put(get.tag(), pair.withBucket(place.subtable(), pair.address(match)), pair.word(match),
                    candidates.matchBytes(), access.began());
        }
        return true;
    }

    private Candidates.Finding readCandidates(Access access) {
        access.next();
        candidates.post(access);
        access.execute();
        return candidates.take(access, get.image(), true);
    }

    private void close(Access access) {
        try {
            access.close();
        } catch (LeaseException | IllegalStateException e) {
            // The session has ended, of which the caller learns otherwise.
            LOG.log(System.Logger.Level.DEBUG, "map '" + context.name() + "': an access was not given back", e);
        }
    }
}
