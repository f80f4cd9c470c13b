package io.leasehold.structures.internal.client.map.view;

import java.util.AbstractCollection;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.Spliterator;
import java.util.Spliterators;
import org.jspecify.annotations.Nullable;

/// Implements what the keys, the values and the entries of all maps have in common. A bulk removal that fails says if it has removed
/// something.
public abstract class MapView<E> extends AbstractCollection<E> {
    private final Map<?, ?> owner;

    protected MapView(Map<?, ?> owner) {
        this.owner = owner;
    }

    /// Removes the elements that are in `others`, or those that are not.
    boolean removeMembers(Collection<?> others, boolean isIn) {
        Objects.requireNonNull(others, "others");
        return removeIf(element -> others.contains(element) == isIn);
    }

    @Override
    public boolean removeAll(Collection<?> unwanted) {
        return (this instanceof Set && size() > unwanted.size()) ? StoredEntries.removeEach(unwanted, this::remove)
                : removeMembers(unwanted, true);
    }

    @Override
    public boolean retainAll(Collection<?> wanted) {
        return removeMembers(wanted, false);
    }

    /// It has no size, since other clients may change that while a stream runs.
    @Override
    public Spliterator<E> spliterator() {
        return Spliterators.spliteratorUnknownSize(iterator(), Spliterator.NONNULL | Spliterator.CONCURRENT
                | (this instanceof Set ? Spliterator.DISTINCT : 0) | (owner instanceof SortedMap ? Spliterator.ORDERED : 0));
    }

    @Override
    public int size() {
        return owner.size();
    }

    @Override
    public boolean isEmpty() {
        return owner.isEmpty();
    }

    @Override
    public void clear() {
        owner.clear();
    }

    /// The keys or the entries.
    public abstract static class OfSet<E> extends MapView<E> implements Set<E> {
        protected OfSet(Map<?, ?> owner) {
            super(owner);
        }

        @Override
        public boolean equals(@Nullable Object other) {
            try {
                return other == this || (other instanceof Set<?> set && set.size() == size() && containsAll(set));
            } catch (ClassCastException | NullPointerException _) {
                return false;
            }
        }

        @Override
        public int hashCode() {
            return stream().mapToInt(Objects::hashCode).sum();
        }
    }
}
