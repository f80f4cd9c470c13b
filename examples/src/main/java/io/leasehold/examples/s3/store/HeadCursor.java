package io.leasehold.examples.s3.store;

import org.jspecify.annotations.Nullable;

/// Walks the objects of a bucket in order, and reads only the leaves in which it stops. Not thread-safe.
final class HeadCursor implements Page.Cursor<Head> {
    private final Index index;
    private final String bucket;
    private Index.@Nullable Place place;
    private String position;

    HeadCursor(Index index, String bucket, String after) {
        this.index = index;
        this.bucket = bucket;
        this.position = KeyOrder.after(after);
    }

    @Override
    public @Nullable Head next(String from) {
        if (KeyOrder.compare(from, position) > 0) {
            position = from;
        }
        while (true) {
            String end = place == null ? null : place.high();
            if (place == null || (end != null && KeyOrder.compare(position, end) >= 0)) {
                place = index.locate(bucket, position);
            }
            Head head = place.leaf().ceiling(position);
            if (head != null) {
                position = KeyOrder.after(head.key());
                return head;
            }
            String high = place.high();
            if (high == null) {
                return null;
            }
            position = high;
        }
    }
}
