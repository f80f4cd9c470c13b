package io.leasehold.tools.dump;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import com.google.common.hash.HashingOutputStream;
import io.leasehold.tools.types.Item;
import io.leasehold.tools.types.Types;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.TreeMap;

/// Writes the dump format 2. Numbers are big-endian, and `bytes` is an i32 with that many bytes.
///
/// ```
/// dump      = "LHDUMP" version:u16 (structure (entry | piece)* | gap)* 0:u8 sha256:32     the digest is of all bytes before it
/// structure = 1:u8 kind:u8 name:bytes codec:bytes* capacity:i64 visibilityNanos:i64 replicas:i32 partitions:i32 count:u8 option*
/// option    = name:bytes value:i64                                                       in the order of their names
/// entry     = 2:u8 key:bytes value:bytes expiryMillis:i64
/// piece     = 3:u8 bytes
/// gap       = 4:u8 name:bytes detail:bytes
/// ```
///
/// The kinds are map 1, sorted map 5 and cache 8, with two codecs; queue 2 and work queue 7, with one; counter 3 and memory 4, with none;
/// and object 6, with the names of its type and of two codecs. An entry may come twice. Format 1 has no objects, gaps, options or count of
/// them.
public final class DumpWriter {
    static final String MAGIC = "LHDUMP";
    static final int VERSION = 2;
    static final int END = 0;
    static final int STRUCTURE = 1;
    static final int ENTRY = 2;
    static final int PIECE = 3;
    static final int GAP = 4;

    private final OutputStream buffered;
    private final HashingOutputStream digested;
    private final DataOutputStream out;

    /// Writes the header. The caller closes `target`.
    public DumpWriter(OutputStream target) throws IOException {
        buffered = new BufferedOutputStream(target, 1 << 16);
        digested = new HashingOutputStream(Hashing.sha256(), buffered);
        out = new DataOutputStream(digested);
        out.writeBytes(MAGIC);
        out.writeShort(VERSION);
    }

    /// Appends an item.
    ///
    /// @throws UncheckedIOException if it cannot
    public void write(Item item) {
        try {
            switch (item) {
                case Item.Structure structure -> writeStructure(structure);
                case Item.Entry entry -> {
                    out.writeByte(ENTRY);
                    writeBytes(entry.key());
                    writeBytes(entry.value());
                    out.writeLong(entry.expiryMillis());
                }
                case Item.Bytes piece -> {
                    out.writeByte(PIECE);
                    writeBytes(piece.bytes());
                }
                case Item.Gap gap -> {
                    out.writeByte(GAP);
                    writeBytes(gap.name().getBytes(UTF_8));
                    writeBytes(gap.detail().getBytes(UTF_8));
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("the dump cannot be written: " + e.getMessage(), e);
        }
    }

    private void writeStructure(Item.Structure structure) throws IOException {
        out.writeByte(STRUCTURE);
        out.writeByte(Types.ALL.indexOf(structure.contents()) + 1);
        writeBytes(structure.name().getBytes(UTF_8));
        for (String codec : structure.codecs()) {
            writeBytes(codec.getBytes(UTF_8));
        }
        out.writeLong(structure.capacity());
        out.writeLong(structure.visibility().toNanos());
        out.writeInt(structure.replicas());
        out.writeInt(structure.partitions());
        out.writeByte(structure.options().size());
        for (Map.Entry<String, Long> option : new TreeMap<>(structure.options()).entrySet()) {
            writeBytes(option.getKey().getBytes(UTF_8));
            out.writeLong(option.getValue());
        }
    }

    private void writeBytes(byte[] bytes) throws IOException {
        out.writeInt(bytes.length);
        out.write(bytes);
    }

    /// Writes the end and the digest, without which no reader takes the dump.
    public void finish() throws IOException {
        out.writeByte(END);
        buffered.write(digested.hash().asBytes());
        buffered.flush();
    }
}
