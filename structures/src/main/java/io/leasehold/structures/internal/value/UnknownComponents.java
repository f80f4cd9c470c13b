package io.leasehold.structures.internal.value;

import com.google.common.base.Preconditions;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.MultimapBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BinaryOperator;

/// Keeps the components that another release has stored in the elements of a collection, when this release replaces the collection.
///
/// Elements are matched by the components that this release knows. If those have changed, no rule tells a changed element from a different
/// one, and a guess could attach unknown components to the wrong element. Such a write is refused.
public final class UnknownComponents {
    private UnknownComponents() {
    }

    /// An element of a collection, or an entry of a map.
    ///
    /// @param known its bytes without what this release does not know
    /// @param identity the same of what identifies it, which for an entry is the key
    @SuppressWarnings("ArrayRecordComponent") // No code compares elements.
    public record Element(byte[] bytes, byte[] known, ByteBuffer identity) {
    }

    /// Returns the bytes of the `next` elements, in their order.
    ///
    /// @param keep does for one element what [EvolvingCodec#keepUnknown] does
    public static List<byte[]> keep(List<Element> stored, List<Element> next, BinaryOperator<byte[]> keep) {
        ListMultimap<ByteBuffer, Element> unmatched = MultimapBuilder.hashKeys().linkedListValues().build();
        stored.forEach(element -> unmatched.put(element.identity, element));
        List<byte[]> result = new ArrayList<>();
        boolean hasNew = false;
        for (Element element : next) {
            List<Element> alike = unmatched.get(element.identity);
            hasNew |= alike.isEmpty();
            result.add(alike.isEmpty() ? element.bytes : keep.apply(alike.removeFirst().bytes, element.bytes));
        }
        ListMultimap<ByteBuffer, Element> matched = MultimapBuilder.hashKeys().arrayListValues().build();
        next.forEach(element -> matched.put(element.identity, element));
        for (Element gone : stored) {
            List<Element> left = unmatched.get(gone.identity);
            boolean mayRemain = !left.isEmpty()
                    && (hasNew || (matched.containsKey(gone.identity) && !Arrays.equals(left.getLast().bytes, gone.bytes)));
            Preconditions.checkArgument(!mayRemain || (hasNoUnknown(gone, keep) && hasNoUnknown(left.getLast(), keep)),
                    "the write had no effect: it changes an element of a collection in which another release has stored components that"
                            + " this one lacks, and would lose them. Leave it to that release, or replace the value by put");
        }
        return result;
    }

    private static boolean hasNoUnknown(Element element, BinaryOperator<byte[]> keep) {
        return Arrays.equals(keep.apply(element.bytes, element.known), element.known);
    }
}
