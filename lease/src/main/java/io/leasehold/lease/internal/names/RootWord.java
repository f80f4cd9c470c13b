package io.leasehold.lease.internal.names;

import java.util.List;
import java.util.stream.IntStream;

/// A word of a heap's root that is not 0. Most are, so messages list only these.
///
/// @param index counts words from the start of the root
public record RootWord(int index, long value) {

    /// So many words at the start of a root say what it is.
    public static final int HEAD_WORDS = 96;

    /// The words of `root` that are not 0.
    public static List<RootWord> allOf(long[] root) {
        return IntStream.range(0, root.length).filter(i -> root[i] != 0).mapToObj(i -> new RootWord(i, root[i])).toList();
    }
}
