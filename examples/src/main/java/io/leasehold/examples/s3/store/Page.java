package io.leasehold.examples.s3.store;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A page of a listing.
///
/// @param entries in the order of their keys
/// @param prefixes the common prefixes that stand for further entries
/// @param nextAfter the last key or prefix of this page if another page follows, and otherwise `null`
/// @param <T> the entries
public record Page<T>(List<T> entries, List<String> prefixes, @Nullable String nextAfter) {
    /// What a client asks for.
    ///
    /// @param prefix what all keys begin with
    /// @param delimiter what ends a common prefix; empty for none
    /// @param after the key or common prefix that the page follows; empty for the first page
    /// @param limit the most entries and prefixes together
    public record Query(String prefix, String delimiter, String after, int limit) {
    }

    /// Sorted entries.
    interface Cursor<T> {
        /// Passes and returns the next entry whose key is at least `from`. Successive calls never go back.
        @Nullable T next(String from);
    }

    static <T> Page<T> read(Query query, Cursor<T> cursor, Function<T, String> keyOf) {
        List<T> entries = new ArrayList<>();
        List<String> prefixes = new ArrayList<>();
        String from = KeyOrder.compare(query.prefix(), query.after()) > 0 ? query.prefix() : query.after();
        String last = null;
        for (T entry = cursor.next(from); entry != null && keyOf.apply(entry).startsWith(query.prefix()); entry = cursor.next(from)) {
            String key = keyOf.apply(entry);
            int delimiter = query.delimiter().isEmpty() ? -1 : key.indexOf(query.delimiter(), query.prefix().length());
            String item = delimiter < 0 ? key : key.substring(0, delimiter + query.delimiter().length());
            from = delimiter < 0 ? key : KeyOrder.afterAll(item);
            if (delimiter >= 0 && KeyOrder.compare(item, query.after()) <= 0) {
                continue;
            }
            if (entries.size() + prefixes.size() == query.limit()) {
                return new Page<>(entries, prefixes, last);
            }
            if (delimiter < 0) {
                entries.add(entry);
            } else {
                prefixes.add(item);
            }
            last = item;
        }
        return new Page<>(entries, prefixes, null);
    }
}
