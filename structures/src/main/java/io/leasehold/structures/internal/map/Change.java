package io.leasehold.structures.internal.map;

import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.structures.Codec;
import io.leasehold.structures.internal.map.state.LocationCache;
import io.leasehold.structures.internal.value.Expected;
import io.leasehold.structures.internal.value.Stored;
import java.lang.foreign.MemorySegment;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The operations whose outcome depends only on whether there is an entry and on its bytes. Can be used again for another one.
///
/// @param <V> the values
public final class Change<V> implements Intent<V> {
    /// What to do when the entry is present and when it is absent.
    public enum Kind {
        GET(Action.KEEP, Action.KEEP),
        CONTAINS(Action.KEEP, Action.KEEP),
        PUT(Action.WRITE, Action.WRITE),
        SET(Action.WRITE, Action.WRITE),
        PUT_IF_ABSENT(Action.KEEP, Action.WRITE),
        REPLACE(Action.WRITE, Action.KEEP),
        REPLACE_EQUAL(Action.WRITE, Action.KEEP),
        REMOVE(Action.REMOVE, Action.KEEP),
        DELETE(Action.REMOVE, Action.KEEP),
        REMOVE_EQUAL(Action.REMOVE, Action.KEEP);

        private final Action present;
        private final Action absent;

        Kind(Action present, Action absent) {
            this.present = present;
            this.absent = absent;
        }

        Action action(boolean isPresent) {
            return isPresent ? present : absent;
        }

        boolean writes() {
            return present != Action.KEEP || absent != Action.KEEP;
        }

        /// Whether it may store a value.
        boolean hasValue() {
            return present == Action.WRITE || absent == Action.WRITE;
        }

        boolean readsValue() {
            return this != CONTAINS && this != SET && this != DELETE;
        }

        /// Whether it changes only an entry with an expected value.
        boolean compares() {
            return this == REPLACE_EQUAL || this == REMOVE_EQUAL;
        }
    }

    private final Codec<V> codec;
    private Kind kind;
    private @Nullable V value;
    private final @Nullable Predicate<MemorySegment> expected;
    private long lifeNanos;
    private @Nullable MemorySegment storedKey;
    private @Nullable MemorySegment storedValue;
    private @Nullable V previous;
    private boolean wasPresent;
    private Action action = Action.KEEP;
    private boolean isDone;
    private @Nullable LocationCache locatedIn;
    private long slot;
    private long word;
    private int blockBytes;
    private long since;
    /// What the location holds, if that is known before the operation.
    private @Nullable MemorySegment known;

    private Change(Kind kind, Codec<V> codec, @Nullable V value, @Nullable Predicate<MemorySegment> expected, long lifeNanos) {
        this.codec = codec;
        this.kind = kind;
        this.value = value;
        this.expected = expected;
        this.lifeNanos = lifeNanos;
    }

    public static <V> Change<V> get(Codec<V> codec) {
        return new Change<>(Kind.GET, codec, null, null, 0);
    }

    public static <V> Change<V> contains(Codec<V> codec) {
        return new Change<>(Kind.CONTAINS, codec, null, null, 0);
    }

    public static <V> Change<V> contains(Codec<V> codec, Predicate<MemorySegment> expected) {
        return new Change<>(Kind.GET, codec, null, expected, 0);
    }

    public static <V> Change<V> put(Codec<V> codec, V value, long lifeNanos) {
        return new Change<>(Kind.PUT, codec, value, null, lifeNanos);
    }

    public static <V> Change<V> set(Codec<V> codec, V value, long lifeNanos) {
        return new Change<>(Kind.SET, codec, value, null, lifeNanos);
    }

    public static <V> Change<V> putIfAbsent(Codec<V> codec, V value, long lifeNanos) {
        return new Change<>(Kind.PUT_IF_ABSENT, codec, value, null, lifeNanos);
    }

    public static <V> Change<V> replace(Codec<V> codec, V value, long lifeNanos) {
        return new Change<>(Kind.REPLACE, codec, value, null, lifeNanos);
    }

    public static <V> Change<V> replace(Codec<V> codec, Predicate<MemorySegment> expected, V value, long lifeNanos) {
        return new Change<>(Kind.REPLACE_EQUAL, codec, value, expected, lifeNanos);
    }

    public static <V> Change<V> remove(Codec<V> codec) {
        return new Change<>(Kind.REMOVE, codec, null, null, 0);
    }

    public static <V> Change<V> delete(Codec<V> codec) {
        return new Change<>(Kind.DELETE, codec, null, null, 0);
    }

    public static <V> Change<V> remove(Codec<V> codec, Predicate<MemorySegment> expected) {
        return new Change<>(Kind.REMOVE_EQUAL, codec, null, expected, 0);
    }

    /// The failure of a write that has taken effect, and cannot return the value that it replaced.
    static OutcomeUnknownException withoutPrevious(@Nullable Throwable cause) {
        return OutcomeUnknownException.of("the write has taken effect, but the previous value could not be read", cause);
    }

    /// Becomes another operation.
    ///
    /// @param newValue the value to write, if `newKind` writes one
    public void become(Kind newKind, @Nullable V newValue, long newLifeNanos) {
        kind = newKind;
        storedKey = null;
        storedValue = null;
        value = newValue;
        lifeNanos = newLifeNanos;
        previous = null;
        wasPresent = false;
        action = Action.KEEP;
        isDone = false;
        word = 0;
    }

    /// The value before the operation; `null` if there was none, or if the operation does not read it.
    public @Nullable V previous() {
        return previous;
    }

    /// As [#previous()], once: from then on this can be used for another entry.
    @Nullable V takePrevious() {
        V taken = previous;
        previous = null;
        return taken;
    }

    @Override
    public void done() {
        isDone = true;
    }

    /// Whether it has its result, so that a retry of its batch must leave it out.
    boolean isDone() {
        return isDone;
    }

    Kind kind() {
        return kind;
    }

    /// Whether it changes an entry that is there.
    boolean changesPresent() {
        return kind.present != Action.KEEP;
    }

    /// Whether it tests the value, which takes the caller's codec.
    boolean isConditional() {
        return expected != null;
    }

    /// An encoding with which an entry is sure to be changed, if the kind [compares][Kind#compares()] and one is known.
    @Nullable MemorySegment expectedBytes() {
        return kind.compares() && expected instanceof Expected known ? known.bytes() : null;
    }

    @Override
    public void located(@Nullable LocationCache map, long newSlot, long newWord, int newBlockBytes, long newSince) {
        locatedIn = map;
        since = newSince;
        slot = newSlot;
        word = newWord;
        blockBytes = newBlockBytes;
    }

    /// Lets a conditional replacement decide without reading the entry, since `earlier` has stored the value that it expects. That value
    /// must not expire.
    Change<V> after(Change<V> earlier, Stored<V> stored) {
        located(earlier.locatedIn, earlier.slot, earlier.word, earlier.blockBytes, earlier.since);
        known = word == 0 ? null : stored.bytes();
        return this;
    }

    @Override
    public @Nullable MemorySegment recall(LocationCache map, LocationCache.Location into) {
        // A retry must not pair the value with a location that the first attempt has found.
        MemorySegment once = map.equals(locatedIn) ? known : null;
        known = null;
        if (once != null) {
            into.set(slot, word, blockBytes, since);
        }
        return once;
    }

    /// Whether it only asks for the value.
    boolean isGet() {
        return kind == Kind.GET;
    }

    /// Whether there was an entry, with the expected value if the operation expects one.
    public boolean wasPresent() {
        return wasPresent;
    }

    /// Whether the operation, when it ended, had changed the entry.
    public boolean hasChanged() {
        return action != Action.KEEP;
    }

    /// Addresses the entry by the stored bytes of its key.
    public Change<V> at(Stored<?> key) {
        storedKey = key.bytes();
        return this;
    }

    @Override
    public @Nullable MemorySegment storedKey() {
        return storedKey;
    }

    /// See [#storedValue()].
    public Change<V> writing(@Nullable MemorySegment bytes) {
        storedValue = bytes;
        return this;
    }

    @Override
    public @Nullable MemorySegment storedValue() {
        return storedValue;
    }

    @Override
    public boolean writes() {
        return kind.writes();
    }

    @Override
    public boolean readsValue() {
        return kind.readsValue();
    }

    @Override
    public boolean isEager() {
        return kind == Kind.PUT || kind == Kind.SET;
    }

    @Override
    public boolean hasFixedValue() {
        return true;
    }

    @Override
    public long lifeNanos() {
        return lifeNanos;
    }

    @Override
    public Action present(MemorySegment bytes) {
        wasPresent = true;
        if (expected != null) {
            wasPresent = expected.test(bytes);
            action = wasPresent ? kind.present : Action.KEEP;
        } else {
            previous = readsValue() ? codec.decode(bytes) : null;
            action = kind.present;
        }
        return action;
    }

    @Override
    public Action absent() {
        wasPresent = false;
        previous = null;
        action = kind.absent;
        return action;
    }

    @Override
    public V value() {
        if (value == null) {
            throw new IllegalStateException(kind + " writes no value");
        }
        return value;
    }
}
