package io.leasehold.replication.disk;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.Supplier;
import java.util.zip.CRC32C;

/// Gives the records of a [SnapshotFile] in order, each after it has checked its checksum. Not thread-safe.
public final class SnapshotReader implements Supplier<byte[]> {
    private final Path file;
    private final InputStream in;
    private final SnapshotOutline outline;
    private final long fileBytes;
    private final CRC32C crc = new CRC32C();
    private final byte[] buffer = new byte[SnapshotFile.BUFFER_BYTES];
    private final ByteBuffer numbers = ByteBuffer.wrap(buffer);
    private final ByteBuffer view = ByteBuffer.wrap(buffer);
    /// The unread part of the buffer.
    private int at;
    private int end;
    private long number;

    SnapshotReader(Path file, InputStream in, SnapshotOutline outline) throws IOException {
        this.file = file;
        this.in = in;
        this.outline = outline;
        fileBytes = Files.size(file);
        require(numbers.getLong(take(Long.BYTES)) == SnapshotFile.MAGIC);
    }

    /// The next record.
    ///
    /// @throws UncheckedIOException if there is none, or it is damaged
    @Override
    @SuppressWarnings({"ReferenceEquality", "ByteBufferBackingArray"}) // A short record shares the buffer, and a long one wraps its own.
    public byte[] get() {
        ByteBuffer record = view();
        return record == view ? Arrays.copyOfRange(buffer, view.position(), view.limit()) : record.array();
    }

    /// As [#get], without a copy: the record lies from the position to the limit of the result's array, until the next call.
    public ByteBuffer view() {
        try {
            return next();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// How many records precede the next empty one; 0 if they are few, or that is unknown.
    public long recordsAhead() {
        return outline.recordsFrom(number);
    }

    ByteBuffer next() throws IOException {
        int length = numbers.getInt(take(Integer.BYTES));
        require(length >= 0 && length < fileBytes);
        number++;
        if (length > buffer.length - Integer.BYTES) {
            return ByteBuffer.wrap(readLong(length));
        }
        int from = take(length + Integer.BYTES);
        crc.update(buffer, from, length);
        require(numbers.getInt(from + length) == (int) crc.getValue());
        return view.limit(from + length).position(from);
    }

    private byte[] readLong(int length) throws IOException {
        // A damaged length must not take much memory before the bytes have come.
        byte[] record = new byte[Math.min(length, SnapshotFile.BUFFER_BYTES << 4)];
        for (int done = 0; done < length;) {
            if (done == record.length) {
                record = Arrays.copyOf(record, (int) Math.min(length, 4L * done));
            }
            int count = Math.min(record.length - done, buffer.length);
            System.arraycopy(buffer, take(count), record, done, count);
            done += count;
        }
        crc.update(record);
        require(numbers.getInt(take(Integer.BYTES)) == (int) crc.getValue());
        return record;
    }

    /// Whether the mark of the end comes next.
    boolean isAtEnd() throws IOException {
        at = take(Integer.BYTES);
        return numbers.getInt(at) == SnapshotFile.END;
    }

    /// Checks that only the mark of the end is left.
    void finish() throws IOException {
        require(isAtEnd() && end == at + Integer.BYTES && in.read() < 0);
    }

    /// Returns where the next bytes lie in the buffer, and goes past them.
    private int take(int count) throws IOException {
        if (end - at < count) {
            System.arraycopy(buffer, at, buffer, 0, end - at);
            end -= at;
            at = 0;
            end += in.readNBytes(buffer, end, buffer.length - end);
            require(end >= count);
        }
        at += count;
        return at - count;
    }

    private void require(boolean condition) throws Damage {
        if (!condition) {
            throw new Damage("the snapshot " + file + " is damaged");
        }
    }
}
