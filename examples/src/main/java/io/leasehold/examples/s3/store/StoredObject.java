package io.leasehold.examples.s3.store;

import io.leasehold.examples.s3.protocol.ByteRange;
import java.io.InputStream;
import java.util.Map;

/// One version of an object.
public final class StoredObject {
    private final Head head;
    private final Content content;
    private final Chunks chunks;

    StoredObject(Head head, Content content, Chunks chunks) {
        this.head = head;
        this.content = content;
        this.chunks = chunks;
    }

    /// Its size, entity tag and time.
    public Head head() {
        return head;
    }

    /// Its metadata.
    public Map<String, String> headers() {
        return content.headers();
    }

    /// The range of all its bytes.
    public ByteRange whole() {
        return new ByteRange(0, head.sizeBytes());
    }

    /// Whether it was uploaded in parts.
    public boolean isMultipart() {
        return content.isMultipart();
    }

    /// One, unless it was uploaded in more.
    public int partCount() {
        return content.parts().size();
    }

    /// The range of a part, by its position from 1.
    public ByteRange part(int position) {
        return new ByteRange(content.parts().stream().limit(position - 1L).mapToLong(Part::sizeBytes).sum(),
                content.parts().get(position - 1).sizeBytes());
    }

    /// Streams a range. If the object is replaced meanwhile, the stream either goes on with this version or throws an `S3Exception`.
    public InputStream bytes(ByteRange range) {
        return chunks.read(content.parts(), range);
    }
}
