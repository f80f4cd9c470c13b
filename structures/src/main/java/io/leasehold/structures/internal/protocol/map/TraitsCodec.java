package io.leasehold.structures.internal.protocol.map;

import io.leasehold.structures.internal.format.map.MapTraits;
import java.nio.ByteBuffer;

/// Writes and reads the `traits` of a [managed map's calls][ManagedCallCodes].
public final class TraitsCodec {
    public static final int TRAITS_BYTES = 5 * Long.BYTES;

    private TraitsCodec() {
    }

    public static ByteBuffer putTraits(ByteBuffer into, MapTraits traits) {
        return into.putLong(traits.maximumSize()).putLong(traits.maximumBytes()).putLong(traits.afterWriteNanos())
                .putLong(traits.afterAccessNanos()).putLong(traits.revision());
    }

    public static MapTraits getTraits(ByteBuffer from) {
        return new MapTraits(true, from.getLong(), from.getLong(), from.getLong(), from.getLong(), from.getLong());
    }
}
