package io.leasehold.replication.disk;

import com.google.common.primitives.Bytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.jspecify.annotations.Nullable;

/// The intact entries of one file of a log, and what follows them. Ratis takes a torn end for damage, and a damaged length for a torn end.
///
/// A segment is `RaftLog1 (length:varint entry crc32c)*`, and then zeroes if it is still open. The checksum covers length and entry.
final class LogSegment {
    private static final byte[] HEADER = "RaftLog1".getBytes(StandardCharsets.US_ASCII);
    private static final int SECTOR_BYTES = 512;
    private static final byte[] ZEROES = new byte[8 * SECTOR_BYTES];
    private static final int VARINT_BYTES_MAX = 4;
    /// The protobuf tags of the term, with which each entry begins, and of the index, which entry 0 lacks.
    private static final byte TERM_TAG = 0x08;
    private static final byte INDEX_TAG = 0x10;

    private final byte[] bytes;
    /// Only zeroes follow.
    private final int used;
    private final List<Stored> entries = new ArrayList<>();
    /// Where the intact entries end.
    private int end = HEADER.length;
    /// Where the first damage before the wanted entries is; -1 if there is none.
    private int gap;
    private boolean isTailReplaced;

    /// The name of a segment.
    ///
    /// @param last `Long.MAX_VALUE` while it is open
    record Name(Path file, long first, long last) {
        private static final Pattern FORM = Pattern.compile("log_(?:inprogress_(\\d{1,18})|(\\d{1,18})-(\\d{1,18}))");

        static Optional<Name> of(Path file) {
            Matcher name = FORM.matcher(file.getFileName().toString());
            if (!name.matches()) {
                return Optional.empty();
            }
            return Optional.of(name.group(1) != null ? new Name(file, Long.parseLong(name.group(1)), Long.MAX_VALUE)
                    : new Name(file, Long.parseLong(name.group(2)), Long.parseLong(name.group(3))));
        }

        static Name open(Path directory, long first) {
            return new Name(directory.resolve("log_inprogress_" + first), first, Long.MAX_VALUE);
        }

        boolean isOpen() {
            return last == Long.MAX_VALUE;
        }
    }

    /// An entry, which takes the bytes from `start` to before `end`.
    record Stored(long term, long index, int checksum, int start, int end) {
    }

    /// Reads the entries from index `from` on, up to the first that is not intact. Damage to earlier ones does not matter.
    LogSegment(Name name, long from) throws IOException {
        bytes = read(name.file());
        int length = bytes.length;
        // Ratis fills a file ahead, and each scrub meets those zeroes.
        while (length >= ZEROES.length && Arrays.equals(bytes, length - ZEROES.length, length, ZEROES, 0, ZEROES.length)) {
            length -= ZEROES.length;
        }
        while (length > 0 && bytes[length - 1] == 0) {
            length--;
        }
        used = length;
        gap = Arrays.equals(Arrays.copyOf(bytes, HEADER.length), HEADER) ? -1 : 0;
        for (long next = name.first(); next <= name.last(); ) {
            Stored entry = entryAt(end);
            if (entry == null || entry.index != next) {
                entry = next < from ? search(next, from) : null;
                if (entry == null) {
                    isTailReplaced = next < from;
                    return;
                }
                gap = gap < 0 ? end : gap;
            }
            if (entry.index >= from) {
                entries.add(entry);
            }
            end = entry.end;
            next = entry.index + 1;
        }
    }

    /// Only a failure to open the file is a [FileSystemException]. Any other comes from the disk.
    private static byte[] read(Path file) throws IOException {
        try {
            return Files.readAllBytes(file);
        } catch (FileSystemException e) {
            throw e;
        } catch (IOException e) {
            Damage damage = new Damage("the log " + file + " cannot be read: " + e.getMessage(), true);
            damage.initCause(e);
            throw damage;
        }
    }

    /// The checksum that an entry with these bytes has.
    static int checksumOf(byte[] entry) throws IOException {
        byte[] length = new byte[CodedOutputStream.computeUInt32SizeNoTag(entry.length)];
        CodedOutputStream.newInstance(length).writeUInt32NoTag(entry.length);
        CRC32C crc = new CRC32C();
        crc.update(length);
        crc.update(entry);
        return (int) crc.getValue();
    }

    List<Stored> entries() {
        return entries;
    }

    LogEntryProto parse(Stored entry) throws IOException {
        int body = bodyOf(entry.start);
        return LogEntryProto.parser().parseFrom(bytes, body, entry.end - Integer.BYTES - body);
    }

    int end() {
        return end;
    }

    /// Whether there is damage before the first of [#entries], which Ratis could not read past.
    boolean hasGap() {
        return gap >= 0 && !entries.isEmpty();
    }

    int gap() {
        return gap;
    }

    /// A segment that has only [#entries].
    byte[] withoutGap() {
        return Bytes.concat(HEADER, Arrays.copyOfRange(bytes, entries.getFirst().start, end));
    }

    /// Whether anything but zeroes follows the intact entries.
    boolean hasTail() {
        return used > end;
    }

    /// Whether the first entry of the tail lacks its end or a whole sector, as a write does that was not synced, or is not needed.
    boolean isTailHarmless() {
        int last = endOf(end);
        return isTailReplaced || last > used || IntStream.rangeClosed(end / SECTOR_BYTES, last / SECTOR_BYTES).anyMatch(sector -> {
            int from = Math.max(end, sector * SECTOR_BYTES);
            int to = Math.min((sector + 1) * SECTOR_BYTES, used);
            return from < to && IntStream.range(from, to).allMatch(at -> bytes[at] == 0);
        });
    }

    boolean hasEntryInTail() {
        return search(Mark.NONE, Long.MAX_VALUE) != null;
    }

    /// The first intact entry in the tail whose index is above `above` and at most `atMost`.
    private @Nullable Stored search(long above, long atMost) {
        return IntStream.range(end + 1, used).mapToObj(this::entryAt).filter(Objects::nonNull)
                .filter(entry -> entry.index > above && entry.index <= atMost).findFirst().orElse(null);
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

    private @Nullable Stored entryAt(int position) {
        int body = bodyOf(position);
        int check = endOf(position) - Integer.BYTES;
        if (check + Integer.BYTES > bytes.length || check == body || bytes[body] != TERM_TAG) {
            return null;
        }
        CRC32C crc = new CRC32C();
        crc.update(bytes, position, check - position);
        int checksum = ByteBuffer.wrap(bytes).getInt(check);
        if ((int) crc.getValue() != checksum) {
            return null;
        }
        try {
            CodedInputStream in = CodedInputStream.newInstance(bytes, body + 1, check - body - 1);
            return new Stored(in.readUInt64(), in.readTag() == INDEX_TAG ? in.readUInt64() : 0, checksum, position, check + Integer.BYTES);
        } catch (IOException _) {
            // A user's value has looked like an entry so far.
            return null;
        }
    }
}
