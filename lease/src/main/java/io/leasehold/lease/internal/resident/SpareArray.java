package io.leasehold.lease.internal.resident;

import java.lang.ref.WeakReference;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// Keeps the array of one long payload for the next, since allocating it costs more than filling it. The garbage collector may take it at
/// any time, so it counts in no ledger. Thread-safe.
public final class SpareArray {
    private static final int BYTES_MIN = 16 << 10;
    /// A payload does not hold an array that is longer by more than this factor.
    private static final int SLACK_MAX = 4;

    private final AtomicReference<@Nullable WeakReference<byte[]>> kept = new AtomicReference<>();

    /// An array of at least this length, with any content; `null` if none is kept that fits.
    public byte @Nullable [] tryTake(int lengthBytes) {
        WeakReference<byte[]> reference = lengthBytes < BYTES_MIN ? null : kept.get();
        byte[] array = reference == null ? null : reference.get();
        return array != null && array.length >= lengthBytes && array.length / SLACK_MAX <= lengthBytes
                && kept.compareAndSet(reference, null) ? array : null;
    }

    /// As [#tryTake], or a new one.
    public byte[] take(int lengthBytes) {
        byte[] array = tryTake(lengthBytes);
        return array != null ? array : new byte[lengthBytes];
    }

    /// Takes an array that nobody uses any more.
    public void give(byte[] array) {
        if (array.length >= BYTES_MIN) {
            kept.set(new WeakReference<>(array));
        }
    }
}
