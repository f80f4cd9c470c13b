package io.leasehold.lease.internal.membership;

import com.google.common.base.Splitter;
import com.google.common.hash.Hashing;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The one entry that clients and nodes of a large cluster poll, as a line of hexadecimal numbers under [#NAME]:
///
/// ```
/// leasehold-summary-header-1 AUTHOR BEAT SUMMARY INDEX
/// ```
///
/// @param author the epoch of the node that is the [Summariser]
/// @param beat grows with each of its polls
/// @param summary the [#fingerprint] of the [Summary]
/// @param index the fingerprint of the [index][Registration#INDEX] that it has polled
public record SummaryHeader(long author, long beat, long summary, long index) {
    public static final String NAME = "summary/header";

    private static final String FORMAT = "leasehold-summary-header-1";
    private static final int FIELDS = 5;

    /// The first 64 bits of an entry's MurmurHash3; 0 for a missing entry.
    public static long fingerprint(byte @Nullable [] entry) {
        return entry == null ? 0 : Hashing.murmur3_128().hashBytes(entry).asLong();
    }

    public byte[] encode() {
        return String.join(" ", FORMAT, Long.toHexString(author), Long.toHexString(beat), Long.toHexString(summary),
                Long.toHexString(index)).getBytes(StandardCharsets.UTF_8);
    }

    /// Returns `null` for anything but a header.
    public static @Nullable SummaryHeader decode(byte @Nullable [] bytes) {
        List<String> fields = Splitter.on(' ').splitToList(bytes == null ? "" : new String(bytes, StandardCharsets.UTF_8));
        if (fields.size() != FIELDS || !fields.getFirst().equals(FORMAT)) {
            return null;
        }
        try {
            long[] numbers = fields.stream().skip(1).mapToLong(field -> Long.parseUnsignedLong(field, 16)).toArray();
            return new SummaryHeader(numbers[0], numbers[1], numbers[2], numbers[3]);
        } catch (NumberFormatException _) {
            return null;
        }
    }
}
