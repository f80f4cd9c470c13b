package io.leasehold.replication.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;

/// Tells a torn end of a log from damage. Ratis takes the first for damage, and a damaged length for the first.
///
/// A segment is `RaftLog1 (length:varint entry crc32c)*`, and then zeroes if it is still open. The checksum covers length and entry.
final class LogSegment {
    private static final int HEADER_BYTES = 8;
    private static final int SECTOR_BYTES = 512;
    private static final int VARINT_BYTES_MAX = 4;
    /// Each entry begins with the protobuf tag of its term.
    private static final byte FIRST_TAG = 0x08;

    private final byte[] bytes;
    /// Only zeroes follow.
    private final int used;

    private LogSegment(byte[] bytes) {
        this.bytes = bytes;
        int end = bytes.length;
        while (end > 0 && bytes[end - 1] == 0) {
            end--;
        }
        used = end;
    }

    /// Where the entry begins that a crash has left incomplete, if there is one. No node has acknowledged such an entry.
    ///
    /// @throws IOException if the segment is damaged in another way
    static OptionalInt findTornTail(Path file) throws IOException {
        LogSegment segment = new LogSegment(Files.readAllBytes(file));
        int position = HEADER_BYTES;
        while (position < segment.used && segment.isIntact(position)) {
            position = segment.endOf(position);
        }
        if (position >= segment.used) {
            return OptionalInt.empty();
        }
        if (file.getFileName().toString().startsWith("log_inprogress") && segment.isTorn(position)) {
            return OptionalInt.of(position);
        }
        throw new IOException("the log " + file + " is damaged at byte " + position);
    }

    /// Where the entry's bytes begin, behind its length.
    private int bodyOf(int position) {
        int at = position;
        while (at < used && at - position < VARINT_BYTES_MAX - 1 && bytes[at] < 0) {
            at++;
        }
        return at + 1;
    }

    private int endOf(int position) {
        int length = 0;
        for (int at = Math.min(bodyOf(position), bytes.length) - 1; at >= position; at--) {
            length = length << 7 | (bytes[at] & 0x7f);
        }
        return bodyOf(position) + length + Integer.BYTES;
    }

    private boolean isIntact(int position) {
        int check = endOf(position) - Integer.BYTES;
        if (check + Integer.BYTES > bytes.length || check == bodyOf(position) || bytes[bodyOf(position)] != FIRST_TAG) {
            return false;
        }
        CRC32C crc = new CRC32C();
        crc.update(bytes, position, check - position);
        return (int) crc.getValue() == ByteBuffer.wrap(bytes).getInt(check);
    }

    /// Whether the entry is the last, and lacks its end or a whole sector.
    private boolean isTorn(int position) {
        int end = endOf(position);
        boolean lacksSector = IntStream.rangeClosed(position / SECTOR_BYTES, Math.min(end, used) / SECTOR_BYTES).anyMatch(sector -> {
            int from = Math.max(position, sector * SECTOR_BYTES);
            int to = Math.min((sector + 1) * SECTOR_BYTES, used);
            return from < to && IntStream.range(from, to).allMatch(at -> bytes[at] == 0);
        });
        return (end > used || lacksSector) && IntStream.range(position + 1, used).noneMatch(this::isIntact);
    }
}
