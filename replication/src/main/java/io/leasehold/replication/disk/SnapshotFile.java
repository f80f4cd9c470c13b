package io.leasehold.replication.disk;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.zip.CRC32C;

/// A snapshot on the disk: `"LHSNAP" format:u16 (length:i32 record crc32c)* -1:i32`. Each checksum covers all records so far.
public final class SnapshotFile {
    /// The name of one that is being written, in the directory of its group.
    public static final String DRAFT = "snapshot.new";
    private static final long MAGIC = 0x4c48_534e_4150_0001L;
    private static final int END = -1;
    private static final int BUFFER_BYTES = 1 << 16;

    private SnapshotFile() {
    }

    /// Writes the records that `source` gives, and forces them to the disk.
    public static void write(Path file, Consumer<Consumer<byte[]>> source) throws IOException {
        try (DataOutputStream out = new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(file), BUFFER_BYTES))) {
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
    }

    /// Lets `target` take all records. It never sees a damaged one.
    public static void read(Path file, Consumer<Supplier<byte[]>> target) throws IOException {
        try (DataInputStream in = open(file)) {
            Reader reader = new Reader(file, in);
            target.accept(() -> {
                try {
                    return reader.record(in.readInt());
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
            reader.require(in.readInt() == END && in.read() < 0);
        } catch (UncheckedIOException e) {
            throw e.getCause() instanceof EOFException ? damaged(file) : e.getCause();
        } catch (EOFException _) {
            throw damaged(file);
        }
    }

    /// Checks all records, without knowing what they mean.
    static void check(Path file) throws IOException {
        try (DataInputStream in = open(file)) {
            Reader reader = new Reader(file, in);
            for (int length = in.readInt(); length != END; length = in.readInt()) {
                byte[] _ = reader.record(length);
            }
            reader.require(in.read() < 0);
        } catch (EOFException _) {
            throw damaged(file);
        }
    }

    private static DataInputStream open(Path file) throws IOException {
        return new DataInputStream(new BufferedInputStream(Files.newInputStream(file), BUFFER_BYTES));
    }

    private static Damage damaged(Path file) {
        return new Damage("the snapshot " + file + " is damaged");
    }

    private static final class Reader {
        private final Path file;
        private final DataInputStream in;
        private final long fileBytes;
        private final CRC32C crc = new CRC32C();

        Reader(Path file, DataInputStream in) throws IOException {
            this.file = file;
            this.in = in;
            fileBytes = Files.size(file);
            require(in.readLong() == MAGIC);
        }

        byte[] record(int length) throws IOException {
            require(length >= 0 && length < fileBytes);
            byte[] record = in.readNBytes(length);
            crc.update(record);
            require(in.readInt() == (int) crc.getValue());
            return record;
        }

        void require(boolean condition) throws Damage {
            if (!condition) {
                throw damaged(file);
            }
        }
    }
}
