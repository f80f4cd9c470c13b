package io.leasehold.replication.disk;

import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.util.MD5FileUtil;

/// A snapshot on the disk: `"LHSNAP" format:u16 (length:i32 record crc32c)* -1:i32`. Each checksum covers all records so far.
public final class SnapshotFile {
    /// The name of one that is being written, in the directory of its group.
    public static final String DRAFT = "snapshot.new";
    static final long MAGIC = 0x4c48_534e_4150_0001L;
    static final int END = -1;
    static final int BUFFER_BYTES = 1 << 16;

    private SnapshotFile() {
    }

    /// Writes the records that `source` gives, forces them to the disk, and returns the file's digest.
    public static MD5Hash write(Path file, Consumer<Consumer<byte[]>> source) throws IOException {
        MessageDigest md5 = MD5FileUtil.newMD5();
        try (DataOutputStream out = new DataOutputStream(
                new BufferedOutputStream(new DigestOutputStream(Files.newOutputStream(file), md5), BUFFER_BYTES))) {
            out.writeLong(MAGIC);
            CRC32C crc = new CRC32C();
            source.accept(record -> {
                try {
                    crc.update(record);
                    out.writeInt(record.length);
                    // The JDK would copy a long record into native memory as a whole.
                    for (int from = 0; from < record.length; from += BUFFER_BYTES) {
                        out.write(record, from, Math.min(BUFFER_BYTES, record.length - from));
                    }
                    out.writeInt((int) crc.getValue());
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
            out.writeInt(END);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        DataDirectory.sync(file);
        return MD5Hash.newInstance(md5.digest());
    }

    /// Lets `target` take all records from a [SnapshotReader]. It never sees a damaged one.
    public static void read(Path file, Consumer<Supplier<byte[]>> target) throws IOException {
        read(file, SnapshotOutline.NONE, target);
    }

    /// The same for a file whose outline is known.
    public static void read(Path file, SnapshotOutline outline, Consumer<Supplier<byte[]>> target) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            SnapshotReader reader = new SnapshotReader(file, in, outline);
            target.accept(reader);
            reader.finish();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /// Checks all records, without knowing what they mean.
    static void check(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            SnapshotReader reader = new SnapshotReader(file, in, SnapshotOutline.NONE);
            while (!reader.isAtEnd()) {
                ByteBuffer _ = reader.next();
            }
            reader.finish();
        }
    }
}
