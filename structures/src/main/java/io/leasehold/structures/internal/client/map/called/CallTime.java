package io.leasehold.structures.internal.client.map.called;

import io.leasehold.structures.internal.client.map.state.ExpiryClock;
import java.nio.ByteBuffer;

/// Carries the `time` of `MapProtocol` between a handle's clock and its calls.
public final class CallTime {
    private CallTime() {
    }

    public static ByteBuffer write(ExpiryClock expiry, ByteBuffer request) {
        boolean isInUse = expiry.isInUse();
        return request.put((byte) (isInUse ? 1 : 0)).putLong(isInUse ? expiry.now() : 0);
    }

    public static void read(ExpiryClock expiry, ByteBuffer results) {
        boolean isInUse = results.get() != 0;
        long nanos = results.getLong();
        if (isInUse) {
            expiry.advanceTo(nanos);
        }
    }
}
