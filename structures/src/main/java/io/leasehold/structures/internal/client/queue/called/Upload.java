package io.leasehold.structures.internal.client.queue.called;

import io.leasehold.structures.internal.client.handle.CallLink;
import io.leasehold.structures.internal.protocol.call.QueueProtocol;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The encodings of the elements that one operation has still to put. Each is made once, however many calls it takes. Not thread-safe.
final class Upload<E> {
    private final CallLink link;
    private final List<E> elements;
    private final Function<E, byte @Nullable []> encoder;
    /// Those of the elements from `first` on.
    private final List<byte[]> encoded = new ArrayList<>();
    private int first;

    /// A call that puts the elements from `from` to before `to`.
    record Part(ByteBuffer request, int from, int to) {
    }

    /// @param encoder returns `null` for an element that no call takes
    Upload(CallLink link, List<E> elements, int first, Function<E, byte @Nullable []> encoder) {
        this.link = link;
        this.elements = elements;
        this.first = first;
        this.encoder = encoder;
    }

    /// Returns the call that begins with an element; `null` if it would have one that no call takes. The one-sided engine checks the
    /// lengths of those that it puts together before it puts any.
    @Nullable Part partFrom(int from) {
        int to = from;
        int bytes = 0;
        for (; to < elements.size() && to - from < StructureCalls.BATCH_MAX && bytes < CallLink.FULL_BYTES; to++) {
            if (to - first == encoded.size()) {
                byte[] element = encoder.apply(elements.get(to));
                if (element == null) {
                    return null;
                }
                encoded.add(element);
            }
            bytes += encoded.get(to - first).length;
        }
        ByteBuffer request = link.newLongRequest(true, 1 + Short.BYTES + (to - from) * Integer.BYTES + bytes);
        request.put(QueueProtocol.PUT_ALL).putShort((short) (to - from));
        for (int i = from; i < to; i++) {
            StructureCalls.putBytes(request, encoded.get(i - first));
        }
        return new Part(request, from, to);
    }

    /// Forgets the elements before `next`, which are in the queue.
    void advanceTo(int next) {
        encoded.subList(0, next - first).clear();
        first = next;
    }
}
