package io.leasehold.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.internal.protocol.ControlMessage;
import io.leasehold.lease.internal.protocol.ControlMessage.Extend;
import io.leasehold.lease.internal.protocol.ControlMessage.Extended;
import io.leasehold.lease.internal.protocol.ControlMessage.WordChange;
import io.leasehold.rdma.Link;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// The request by which a client extends leases while its data queue pair is full.
@Timeout(60)
final class ExtendRequestTest {
    @Test
    void itSwapsTheSessionsOwnWordsOnce_andNoOthers() {
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(1 << 20));
                RawClient client = RawClient.start(node.address(), Link.TCP, 1);
                RawClient other = RawClient.start(node.address(), Link.TCP, 2)) {
            int words = client.welcome().words();
            Extend last = new Extend(List.of(new WordChange(words - 1, 0, 7)));
            for (int word : new int[] {-1, words, Integer.MAX_VALUE}) {
                assertThat(client.call(new Extend(List.of(new WordChange(words - 1, 0, 9), new WordChange(word, 0, 9)))))
                        .isInstanceOf(ControlMessage.Failed.class);
            }
            assertThat(client.call(last)).isEqualTo(new Extended(List.of(0L)));
            assertThat(client.call(last)).isEqualTo(new Extended(List.of(7L)));
            assertThat(other.call(last)).isEqualTo(new Extended(List.of(0L)));
            assertThat(client.call(new Extend(List.of()))).isEqualTo(new Extended(List.of()));
        }
    }
}
