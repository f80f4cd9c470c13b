package io.leasehold.examples.s3.store;

import io.leasehold.examples.s3.protocol.ByteRange;
import io.leasehold.examples.s3.protocol.ErrorCode;
import io.leasehold.examples.s3.protocol.Source;
import io.leasehold.structures.RemoteHashMap;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.Enumeration;
import java.util.Iterator;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

/// Keeps a *blob*, the bytes of one request, as immutable chunks. A blob's id is never reused, so a reader cannot mix versions.
final class Chunks {
    /// A little less than a power of two, so that chunks with their headers fill the node's extents.
    static final int CHUNK_BYTES = 255 << 10;

    private final RemoteHashMap<Key, byte[]> map;

    record Key(UUID blob, int position) {
    }

    Chunks(RemoteHashMap<Key, byte[]> map) {
        this.map = map;
    }

    /// Stores all of `source`, and returns its entity tag. It runs `heartbeat` whenever bytes have arrived, before it stores them.
    String write(UUID blob, Source source, Runnable heartbeat) throws IOException {
        byte[] buffer = new byte[0];
        for (int position = 0; position < count(source.sizeBytes()); position++) {
            int length = (int) Math.min(CHUNK_BYTES, source.sizeBytes() - (long) position * CHUNK_BYTES);
            buffer = buffer.length == length ? buffer : new byte[length];
            byte[] chunk = source.read(buffer, heartbeat);
            if (chunk.length > 0) {
                map.set(new Key(blob, position), chunk);
            }
        }
        return source.finish();
    }

    /// Streams a range of the concatenated `parts`, one chunk at a time. It reads the first chunk before it returns.
    InputStream read(List<Part> parts, ByteRange range) {
        return new SequenceInputStream(new Slices(parts.iterator(), range));
    }

    void delete(UUID blob, long sizeBytes) {
        map.removeAll(IntStream.range(0, count(sizeBytes)).mapToObj(position -> new Key(blob, position)).toList());
    }

    private static int count(long sizeBytes) {
        return Math.toIntExact(Math.ceilDiv(sizeBytes, CHUNK_BYTES));
    }

    @SuppressWarnings("JdkObsolete") // SequenceInputStream takes an Enumeration.
    private final class Slices implements Enumeration<InputStream> {
        private final Iterator<Part> parts;
        private Part part;
        /// From the beginning of `part`.
        private long offset;
        private long leftBytes;

        Slices(Iterator<Part> parts, ByteRange range) {
            this.parts = parts;
            this.part = parts.next();
            this.offset = range.first();
            this.leftBytes = range.length();
        }

        @Override
        public boolean hasMoreElements() {
            return leftBytes > 0;
        }

        @Override
        public InputStream nextElement() {
            while (offset >= part.sizeBytes()) {
                offset -= part.sizeBytes();
                part = parts.next();
            }
            byte[] chunk = map.get(new Key(part.blob(), (int) (offset / CHUNK_BYTES)));
            if (chunk == null) {
                throw ErrorCode.OBJECT_REPLACED.because("The object was replaced or deleted while it was read; try again.");
            }
            int start = (int) (offset % CHUNK_BYTES);
            int length = (int) Math.min(chunk.length - start, leftBytes);
            offset += length;
            leftBytes -= length;
            return new ByteArrayInputStream(chunk, start, length);
        }
    }
}
