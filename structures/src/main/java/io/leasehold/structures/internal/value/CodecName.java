package io.leasehold.structures.internal.value;

import com.google.common.base.Preconditions;
import java.nio.charset.StandardCharsets;

/// The limit on the name of a codec, which must fit the root of a structure.
public final class CodecName {
    public static final int BYTES_MAX = 60;

    private CodecName() {
    }

    public static void check(String name) {
        int bytes = name.getBytes(StandardCharsets.UTF_8).length;
        Preconditions.checkArgument(bytes >= 1 && bytes <= BYTES_MAX, "codec name '%s' has %s bytes of UTF-8, not 1 to %s", name, bytes,
                BYTES_MAX);
    }
}
