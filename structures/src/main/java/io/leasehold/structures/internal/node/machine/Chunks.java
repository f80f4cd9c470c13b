package io.leasehold.structures.internal.node.machine;

import io.leasehold.structures.ObjectType;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Stores an object's snapshot as records of its group's snapshot: records of up to 64 KiB, and then an empty one. An instance of this
/// class reads them back as a stream. Not thread-safe.
public final class Chunks extends InputStream {
    private static final int BYTES = 64 << 10;

    private final Supplier<byte[]> records;
    private ByteArrayInputStream chunk = new ByteArrayInputStream(new byte[0]);
    private boolean hasEnded;
    /// A failure of the disk, which the type's code must not hide.
    private @Nullable RuntimeException failure;

    public Chunks(Supplier<byte[]> records) {
        this.records = records;
    }

    public static void write(ObjectType.Snapshot snapshot, Consumer<byte[]> records) throws IOException {
        try (DataOutputStream out = new DataOutputStream(new BufferedOutputStream(new OutputStream() {
            @Override
            public void write(int value) {
                records.accept(new byte[] {(byte) value});
            }

            @Override
            public void write(byte[] bytes, int offset, int length) {
                for (int done = 0; done < length; done += BYTES) {
                    records.accept(Arrays.copyOfRange(bytes, offset + done, offset + Math.min(length, done + BYTES)));
                }
            }
        }, BYTES))) {
            snapshot.writeTo(out);
        }
        records.accept(new byte[0]);
    }

    private ByteArrayInputStream current() {
        if (failure != null) {
            throw failure;
        }
        if (chunk.available() == 0 && !hasEnded) {
            try {
                chunk = new ByteArrayInputStream(records.get());
            } catch (RuntimeException e) {
                failure = e;
                throw e;
            }
            hasEnded = chunk.available() == 0;
        }
        return chunk;
    }

    @Override
    public int read() {
        return current().read();
    }

    @Override
    public int read(byte[] into, int offset, int length) {
        return length == 0 ? 0 : current().read(into, offset, length);
    }

    /// Reads the rest of the current record, or the next one; nothing at the end.
    byte[] readChunk() {
        return current().readAllBytes();
    }

    /// Goes past the last record, and returns how many bytes were unread.
    public long skipRest() {
        long skipped = 0;
        while (current().available() > 0) {
            skipped += chunk.skip(chunk.available());
        }
        return skipped;
    }
}
