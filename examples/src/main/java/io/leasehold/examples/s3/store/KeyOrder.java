package io.leasehold.examples.s3.store;

import com.google.common.collect.Lists;
import io.leasehold.examples.s3.protocol.ObjectName;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;

/// S3 orders keys by their bytes in UTF-8. `String.compareTo` differs from that where a surrogate meets a character from U+E000 on.
final class KeyOrder {
    private static final String ABOVE_ALL = Character.toString(Character.MAX_CODE_POINT).repeat(ObjectName.KEY_BYTES_MAX / 4 + 1);

    private KeyOrder() {
    }

    static int compare(String left, String right) {
        int common = Math.min(left.length(), right.length());
        for (int i = 0; i < common; i++) {
            if (left.charAt(i) != right.charAt(i)) {
                return Integer.compare(left.codePointAt(i), right.codePointAt(i));
            }
        }
        return Integer.compare(left.length(), right.length());
    }

    /// As `Collections.binarySearch`, by the keys of the elements.
    static <T> int search(List<T> sorted, Function<T, String> keyOf, String key) {
        return Collections.binarySearch(Lists.transform(sorted, keyOf::apply), key, KeyOrder::compare);
    }

    /// The least text above `key`.
    static String after(String key) {
        return key + '\0';
    }

    /// A text above all keys that begin with `prefix`, and below all later ones.
    static String afterAll(String prefix) {
        return prefix + ABOVE_ALL;
    }

    /// The shortest beginning of `high` that is above `low`.
    static String separator(String low, String high) {
        int end = 0;
        do {
            end = high.offsetByCodePoints(end, 1);
        } while (low.regionMatches(0, high, 0, end));
        return high.substring(0, end);
    }
}
