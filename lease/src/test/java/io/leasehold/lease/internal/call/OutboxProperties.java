package io.leasehold.lease.internal.call;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.internal.protocol.CallCodec;
import io.leasehold.lease.internal.protocol.CallFrame;
import io.leasehold.lease.internal.protocol.CallFrame.Data;
import io.leasehold.lease.internal.protocol.CallFrame.Response;
import io.leasehold.lease.internal.protocol.MalformedMessageException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

final class OutboxProperties {
    private final List<Long> sent = new ArrayList<>();
    private final Outbox outbox = new Outbox();
    private final Map<Long, Assembly> received = new HashMap<>();
    private final ByteBuffer message = ByteBuffer.wrap(new byte[CallCodec.MESSAGE_BYTES]);

    private Outbox.Transfer put(long call, byte[] payload) {
        Outbox.Transfer transfer = new Outbox.Transfer() {
            @Override
            protected void onSent() {
                sent.add(call);
            }
        };
        outbox.put(transfer, new Response(call, payload.length), payload);
        return transfer;
    }

    private void transferOneMessage() throws MalformedMessageException {
        CallCodec.encodeHeader(0, message);
        for (CallFrame frame : CallCodec.decode(message.slice(0, outbox.fill(message, CallCodec.HEADER_BYTES))).frames()) {
            if (frame instanceof Response response) {
                received.put(frame.call(), new Assembly(response.payloadBytes()));
            } else {
                received.get(frame.call()).append(((Data) frame).bytes());
            }
        }
    }

    @Property(tries = 200)
    void everyPayloadArrivesWhole_andAtMostThreeAreIncomplete(@ForAll long seed) throws MalformedMessageException {
        SplittableRandom random = new SplittableRandom(seed);
        Map<Long, byte[]> payloads = new HashMap<>();
        sent.clear();
        received.clear();
        while (payloads.size() < 20 || !outbox.isEmpty()) {
            if (payloads.size() < 20 && random.nextInt(4) > 0) {
                byte[] payload = new byte[random.nextInt(1 << random.nextInt(22))];
                random.nextBytes(payload);
                put(payloads.size(), payload);
                payloads.put((long) payloads.size(), payload);
            } else {
                transferOneMessage();
                assertThat(received.values().stream().filter(assembly -> !assembly.isComplete()).count()).isLessThanOrEqualTo(3);
            }
        }

        assertThat(sent).containsExactlyInAnyOrderElementsOf(payloads.keySet());
        payloads.forEach((call, payload) -> assertThat(Arrays.mismatch(received.get(call).payload(), payload)).isEqualTo(-1));
    }

    @Example
    void noLaneStarvesAnother() throws MalformedMessageException {
        put(1, new byte[2 << 20]);
        put(2, new byte[1 << 20]);
        transferOneMessage();
        put(3, new byte[100]);
        for (int i = 0; i < 3; i++) {
            transferOneMessage();
        }
        assertThat(sent).containsExactly(3L);

        for (long call = 4; call < 500; call++) {
            put(call, new byte[CallCodec.MESSAGE_BYTES]);
            transferOneMessage();
        }
        assertThat(sent).contains(1L, 2L);
    }

    @Example
    void removingTellsWhetherThePeerHasSeenTheCall() throws MalformedMessageException {
        Outbox.Transfer first = put(1, new byte[100_000]);
        Outbox.Transfer second = put(2, new byte[100_000]);
        transferOneMessage();

        assertThat(outbox.remove(first)).isFalse();
        assertThat(outbox.remove(second)).isTrue();
        assertThat(outbox.isEmpty()).isTrue();
    }
}
