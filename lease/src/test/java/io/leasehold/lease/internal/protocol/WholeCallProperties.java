package io.leasehold.lease.internal.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.internal.protocol.CallFrame.Data;
import io.leasehold.lease.internal.protocol.CallFrame.Request;
import io.leasehold.lease.internal.protocol.CallFrame.Response;
import io.leasehold.lease.internal.resident.GrowingBuffer;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SplittableRandom;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/// The engine's short way reads and writes the same bytes as the codec.
final class WholeCallProperties {
    private static ByteBuffer encoded(CallFrame... frames) {
        ByteBuffer bytes = ByteBuffer.allocate(256);
        int end = 3;
        for (CallFrame frame : frames) {
            end = CallCodec.encode(frame, bytes, end);
        }
        return bytes.position(3).limit(end);
    }

    @Property(tries = 60)
    void aResponseOfAnyLengthDecodesWhole(@ForAll long seed) throws MalformedMessageException {
        SplittableRandom random = new SplittableRandom(seed);
        byte[] response = new byte[Math.max(0, random.nextInt(4) * CallCodec.DATA_BYTES_MAX + random.nextInt(-1, 2))];
        random.nextBytes(response);
        OneFrameCall call = new OneFrameCall("engine");
        ByteBuffer request = encoded(new Request(seed, "engine", 7, true, 2), new Data(seed, ByteBuffer.wrap(new byte[] {1, 2})));
        assertThat(call.tryRead(request)).isTrue();
        assertThat(List.of(call.allocation(), call.isUpdate(), request.getShort(), request.remaining()))
                .isEqualTo(List.of(7L, true, (short) 0x0102, 0));

        GrowingBuffer out = new GrowingBuffer(16);
        out.bytes().position(5);
        call.beginResponse(out);
        out.room(response.length).put(response);
        call.endResponse(out);

        ByteBuffer frames = out.bytes().flip().position(5);
        assertThat(CallCodec.decodeFrame(frames)).isEqualTo(new Response(seed, response.length));
        ByteBuffer joined = ByteBuffer.allocate(response.length);
        while (frames.hasRemaining()) {
            assertThat(CallCodec.missingBytes(frames)).isNotPositive();
            Data data = (Data) CallCodec.decodeFrame(frames);
            assertThat(data.call()).isEqualTo(seed);
            joined.put(data.bytes());
        }
        assertThat(joined.flip()).isEqualTo(ByteBuffer.wrap(response));
    }

    @Example
    void anythingElseIsLeftToTheCodec() {
        Data two = new Data(1, ByteBuffer.allocate(2));
        Request request = new Request(1, "engine", 7, true, 2);
        for (ByteBuffer frames : List.of(encoded(new Request(1, "engind", 7, true, 2), two), encoded(new Request(1, "e", 7, true, 2), two),
                encoded(new Request(2, "engine", 7, true, 2), two), encoded(new Request(1, "engine", 7, true, 3), two), encoded(two),
                encoded(request, new CallFrame.Cancel(1)), encoded(request, request),
                encoded(new Request(1, "engine", 7, true, 0), new Data(1, ByteBuffer.allocate(0))))) {
            int limit = frames.limit();
            assertThat(new OneFrameCall("engine").tryRead(frames)).isFalse();
            assertThat(List.of(frames.position(), frames.limit())).containsExactly(3, limit);
        }
    }

    @Example
    void aFrameMissesBytesUntilItsLastOneHasCome() {
        for (ByteBuffer whole : List.of(encoded(new Request(1, "engine", 7, true, 2), new Data(1, ByteBuffer.allocate(2))),
                encoded(new Request(1, "engine", 7, true, 0)), encoded(new Response(1, 9)), encoded(new CallFrame.Ping(0)),
                encoded(new CallFrame.Aborted(1, "why")),
                encoded(new CallFrame.Refused(1, new ControlMessage.Failed(ControlMessage.Reason.CONFLICT, "why"))))) {
            assertThat(CallCodec.missingBytes(whole)).isZero();
            for (int cut = 1; cut <= whole.remaining(); cut++) {
                assertThat(CallCodec.missingBytes(whole.duplicate().limit(whole.limit() - cut))).isBetween(1, cut);
            }
        }
    }
}
