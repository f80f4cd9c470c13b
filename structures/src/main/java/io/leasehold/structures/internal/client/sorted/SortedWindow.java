package io.leasehold.structures.internal.client.sorted;

import com.google.common.base.Preconditions;
import io.leasehold.structures.internal.protocol.sorted.KeyRange;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// The keys that a view of a sorted map shows, and their direction.
///
/// @param low `null` for no bound, and likewise `high`
public record SortedWindow(@Nullable Bound low, @Nullable Bound high, boolean isDescending) {
    public static final SortedWindow ALL = new SortedWindow(null, null, false);

    @SuppressWarnings("ArrayRecordComponent") // No code compares bounds as wholes.
    public record Bound(byte[] key, boolean isInclusive) {
    }

    public KeyRange range() {
        KeyRange upper = low == null ? KeyRange.ALL : KeyRange.ALL.above(low.key, low.isInclusive);
        return high == null ? upper : upper.below(high.key, high.isInclusive);
    }

    /// The keys that come after `key` in the window's direction.
    public KeyRange after(byte[] key, boolean isInclusive) {
        return isDescending ? range().below(key, isInclusive) : range().above(key, isInclusive);
    }

    public SortedWindow reversed() {
        return new SortedWindow(low, high, !isDescending);
    }

    /// The part between two bounds, which are in the window's direction. A `null` keeps the window's own.
    public SortedWindow narrow(@Nullable Bound first, @Nullable Bound last) {
        Bound from = inner(low, isDescending ? last : first, 1);
        Bound to = inner(high, isDescending ? first : last, -1);
        Preconditions.checkArgument(from == null || to == null || Arrays.compareUnsigned(from.key, to.key) <= 0,
                "the range ends before it begins");
        return new SortedWindow(from, to, isDescending);
    }

    /// @param inwards the sign of a step from `outer` into the window
    private static @Nullable Bound inner(@Nullable Bound outer, @Nullable Bound wanted, int inwards) {
        if (outer != null && wanted != null) {
            int side = inwards * Integer.signum(Arrays.compareUnsigned(wanted.key, outer.key));
            Preconditions.checkArgument(side > 0 || (side == 0 && (outer.isInclusive || !wanted.isInclusive)),
                    "the bound lies outside the view");
        }
        return wanted != null ? wanted : outer;
    }
}
