package io.leasehold.structures.internal.client.bytes;

import io.leasehold.structures.internal.client.handle.Share;
import java.util.OptionalLong;

/// Offers aligned words that clients change atomically: in the memory of a node, or behind a replicated log. Thread-safe.
public interface Words extends Share.Store {
    long readWord(long offset);

    /// Returns the word before, as [#compareAndSwap] does.
    long fetchAndAdd(long offset, long addend);

    long compareAndSwap(long offset, long expected, long desired);

    /// Sets a word in one step, and returns what it was. It does nothing and returns nothing if that takes a READ and a CAS.
    default OptionalLong trySwap(long offset, long desired) {
        return OptionalLong.empty();
    }
}
