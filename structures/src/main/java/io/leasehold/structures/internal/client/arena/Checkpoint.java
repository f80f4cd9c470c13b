package io.leasehold.structures.internal.client.arena;

import com.google.common.hash.Hashing;
import com.google.common.io.ByteArrayDataOutput;
import com.google.common.io.ByteStreams;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/// Holds what a flush stores of a named arena beside its pages. Numbers are big-endian, and their sizes are in bytes.
///
/// ```
/// checkpoint = root:8 | count:4 | part… | count:4 | blocks… | crc32c:4
/// part       = region:4 | node:4 | id:8 | bitmap
/// blocks     = firstPage:4 | pages:4 | slotBytes:4 | bitmap
/// bitmap     = length:2 | bytes, lowest bit first
/// ```
public record Checkpoint(long root, List<Part> parts, List<Blocks> blocks) {
    static final Checkpoint EMPTY = new Checkpoint(0, List.of(), List.of());
    private static final int NODE_MAX = 1023;

    /// Where a region lies.
    ///
    /// @param stored the pages whose contents the node has; the others are zero, whatever the node holds there
    public record Part(int region, int node, long id, BitSet stored) {
    }

    /// A [Span].
    ///
    /// @param used the allocated slots of a slab
    public record Blocks(int firstPage, int pages, int slotBytes, BitSet used) {
    }

    public byte[] encode() {
        ByteArrayDataOutput out = ByteStreams.newDataOutput();
        out.writeLong(root);
        out.writeInt(parts.size());
        for (Part part : parts) {
            out.writeInt(part.region());
            out.writeInt(part.node());
            out.writeLong(part.id());
            writeBitmap(out, part.stored());
        }
        out.writeInt(blocks.size());
        for (Blocks span : blocks) {
            out.writeInt(span.firstPage());
            out.writeInt(span.pages());
            out.writeInt(span.slotBytes());
            writeBitmap(out, span.used());
        }
        out.writeInt(Hashing.crc32c().hashBytes(out.toByteArray()).asInt());
        return out.toByteArray();
    }

    private static void writeBitmap(ByteArrayDataOutput out, BitSet bits) {
        byte[] bytes = bits.toByteArray();
        out.writeShort(bytes.length);
        out.write(bytes);
    }

    /// Decodes a checkpoint, and checks that its spans are disjoint and lie in its regions.
    ///
    /// @throws IllegalArgumentException if it is damaged
    public static Checkpoint decode(byte[] bytes) {
        int length = bytes.length - Integer.BYTES;
        require(length >= 0 && Hashing.crc32c().hashBytes(bytes, 0, length).asInt() == ByteBuffer.wrap(bytes).getInt(length), "checksum");
        ByteBuffer in = ByteBuffer.wrap(bytes, 0, length);
        try {
            long root = in.getLong();
            List<Part> parts = readParts(in);
            BitSet regions = new BitSet();
            parts.forEach(part -> regions.set(part.region()));
            Checkpoint checkpoint = new Checkpoint(root, parts, readBlocks(in, regions));
            require(!in.hasRemaining(), "length");
            return checkpoint;
        } catch (BufferUnderflowException e) {
            throw new IllegalArgumentException("the arena's checkpoint is damaged: it ends early", e);
        }
    }

    private static List<Part> readParts(ByteBuffer in) {
        List<Part> parts = new ArrayList<>();
        int next = 0;
        for (long left = Integer.toUnsignedLong(in.getInt()); left > 0; left--) {
            Part part = new Part(in.getInt(), in.getInt(), in.getLong(), readBitmap(in));
            require(part.region() >= next && part.region() < Pages.REGIONS_MAX && part.node() >= 0 && part.node() <= NODE_MAX
                    && part.stored().length() <= Pages.PER_REGION, "region");
            parts.add(part);
            next = part.region() + 1;
        }
        return parts;
    }

    private static List<Blocks> readBlocks(ByteBuffer in, BitSet regions) {
        List<Blocks> blocks = new ArrayList<>();
        int next = 1;
        for (long left = Integer.toUnsignedLong(in.getInt()); left > 0; left--) {
            Blocks span = new Blocks(in.getInt(), in.getInt(), in.getInt(), readBitmap(in));
            require(span.firstPage() >= next && span.pages() > 0 && span.pages() <= Pages.MAX - span.firstPage(), "span");
            next = span.firstPage() + span.pages();
            require(regions.nextClearBit(Pages.region(span.firstPage())) > Pages.region(next - 1), "region of a span");
            require(span.slotBytes() == 0 ? span.used().isEmpty() : Allocator.isSlotSize(span.slotBytes())
                    && span.pages() == Span.SLAB_PAGES && span.used().length() <= Span.SLAB_BYTES / span.slotBytes(), "slab");
            blocks.add(span);
        }
        return blocks;
    }

    private static BitSet readBitmap(ByteBuffer in) {
        byte[] bytes = new byte[Short.toUnsignedInt(in.getShort())];
        in.get(bytes);
        return BitSet.valueOf(bytes);
    }

    private static void require(boolean isValid, String what) {
        if (!isValid) {
            throw new IllegalArgumentException("the arena's checkpoint is damaged: wrong " + what);
        }
    }
}
