package io.leasehold.replication.disk;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.util.MD5FileUtil;

/// What one pass over a [SnapshotFile] tells without checking its records: its digest, and its long *runs* of records that are not empty.
/// An empty record ends the rows of a table, so a loader learns from a run how large to make that table. Immutable.
public final class SnapshotOutline {
    /// Knows of no run.
    public static final SnapshotOutline NONE = new SnapshotOutline(MD5Hash.newInstance(new byte[MD5Hash.MD5_LENGTH]), new TreeMap<>());
    /// A new table has room for fewer rows anyway.
    private static final int RUN_RECORDS_MIN = 512;

    private final MD5Hash digest;
    /// The number of the empty record after each run, by the number of the run's first.
    private final NavigableMap<Long, Long> runs;

    private SnapshotOutline(MD5Hash digest, NavigableMap<Long, Long> runs) {
        this.digest = digest;
        this.runs = runs;
    }

    /// Reads a file, which may hold anything. Ratis's own method for a digest fails beyond 2 GiB.
    public static SnapshotOutline of(Path file) throws IOException {
        MessageDigest md5 = MD5FileUtil.newMD5();
        RunFinder finder = new RunFinder();
        byte[] buffer = new byte[SnapshotFile.BUFFER_BYTES];
        try (InputStream in = Files.newInputStream(file)) {
            for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
                md5.update(buffer, 0, count);
                finder.pass(buffer, count);
            }
        }
        return new SnapshotOutline(MD5Hash.newInstance(md5.digest()), finder.runs);
    }

    public MD5Hash digest() {
        return digest;
    }

    /// How many records lie from the one with this number to the next empty one; 0 if that is no part of a long run.
    long recordsFrom(long number) {
        Map.Entry<Long, Long> run = runs.floorEntry(number);
        return run == null ? 0 : Math.max(0, run.getValue() - number);
    }

    /// Goes from one length of a record to the next.
    private static final class RunFinder {
        final NavigableMap<Long, Long> runs = new TreeMap<>();
        /// Where the next byte of a length lies, from the start of the next piece.
        private long next = Long.BYTES;
        private int length;
        private int lengthBytes;
        private long number;
        private long first;

        void pass(byte[] piece, int count) {
            while (next < count) {
                length = length << Byte.SIZE | Byte.toUnsignedInt(piece[(int) next++]);
                if (++lengthBytes == Integer.BYTES) {
                    endRecord();
                }
            }
            next -= count;
        }

        private void endRecord() {
            if (length == 0) {
                if (number - first >= RUN_RECORDS_MIN) {
                    runs.put(first, number);
                }
                first = number + 1;
            }
            number++;
            lengthBytes = 0;
            next += Integer.toUnsignedLong(length) + Integer.BYTES;
        }
    }
}
