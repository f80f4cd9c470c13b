package io.leasehold.structures.internal.object;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.structures.internal.protocol.call.MachineCalls;
import io.leasehold.structures.internal.protocol.topic.TopicOperation;
import io.leasehold.structures.internal.replicated.protocol.Request;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Pins the bytes of a topic's operations, pages and snapshots.
final class RecordedTopicTest {
    private final TopicType type = new TopicType();
    private final TopicHistory history = type.create();

    private static byte[] bytes(String hex) {
        return HexFormat.of().parseHex(hex.replace(" ", ""));
    }

    private void assertRuns(String operation, String result) {
        TopicOperation decoded = TopicOperation.decode(bytes(operation));
        assertThat(decoded.encode()).isEqualTo(bytes(operation));
        assertThat(type.apply(history, decoded)).isEqualTo(bytes(result));
    }

    @Test
    void operationsResultsAndSnapshotsKeepTheirBytes() throws IOException {
        history.advance(5);
        assertRuns("03 00000001 0000000000000100 0000000000000009", "0000000000000000 0000000000000000");
        assertRuns("01 0000000000001000 00000002 00000001 aa 00000001 bb", "0000000000001001");
        assertRuns("04", "0000000000001001 0000000000000001");
        assertRuns("02 0000000000000000 00000100", "0000000000001000 0000000000001001 01 00000000");
        assertRuns("02 0000000000001000 00000100", "0000000000001001 0000000000001001 00 00000001 0000000000001001 00000001 bb");

        byte[] recorded = bytes("00000001 0000000000000100 0000000000000009 0000000000000005 0000000000000000 0000000000001000"
                + " 0000000000000000 00000001 0000000000001001 0000000000000005 00000001 bb");
        for (TopicHistory state : List.of(history, type.restore(new DataInputStream(new ByteArrayInputStream(recorded))))) {
            ByteArrayOutputStream written = new ByteArrayOutputStream();
            type.snapshot(state).writeTo(new DataOutputStream(written));
            assertThat(written.toByteArray()).isEqualTo(recorded);
        }
    }

    @Test
    void aParkedQueryKeepsItsBytes() {
        byte[] recorded = bytes("01 0000000000000001 00000002 28 0000000000000003 00000004 01 00000001 05");
        assertThat(new Request(1, 2, new Request.Follow(3, new Request.Query(4, true, bytes("05")))).encode()).isEqualTo(recorded);
        assertThat(Request.decode(recorded).encode()).isEqualTo(recorded);
        assertThat(MachineCalls.FOLLOW).isEqualTo((byte) 0x90);
    }

    @Test
    void positionsGrowBehindAPublisherWhoseClockWasAhead() {
        history.publish(1 << 20, List.of(new byte[0]));
        history.publish(7, List.of(new byte[0]));
        assertThat(history.last()).isEqualTo((1 << 20) + 8);
    }

    @Test
    void aRenewalTakesNoMoreMemory_andKeepsItsRoomThroughShortMessagesAndSnapshots() throws IOException {
        assertRuns("05 0000000000001000 00000001 00000001 aa", "ffffffffffffffff");
        history.publish(0x400, List.of(new byte[1000]));
        assertRuns("05 0000000000001000 00000001 00000001 aa", "0000000000001000");
        ByteArrayOutputStream written = new ByteArrayOutputStream();
        type.snapshot(history).writeTo(new DataOutputStream(written));
        TopicHistory restored = type.restore(new DataInputStream(new ByteArrayInputStream(written.toByteArray())));

        assertThat(restored.renew(0, List.of(new byte[1001]))).isFalse();
        assertThat(restored.renew(0, List.of(new byte[1000]))).isTrue();
        assertThat(restored.count()).isOne();
        assertThat(restored.sizeBytes()).isEqualTo(1000 + TopicHistory.MESSAGE_BYTES);

        restored.retain(new TopicOperation.Retain(1, 0, 0));
        assertThat(restored.renew(0, List.of(new byte[1000], new byte[1000]))).as("the bounds keep only the last").isTrue();
    }
}
