package io.leasehold.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.internal.protocol.ControlMessage.Heap;
import io.leasehold.lease.internal.protocol.ControlMessage.OpenHeap;
import io.leasehold.rdma.DeviceOptions;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/// A [ScriptedNode] offers no features, like a released node.
final class NodeWithoutCallsTest {
    @Test
    void aHeapSaysThatItCannotWait() {
        try (ScriptedNode node = new ScriptedNode(DeviceOptions.soft());
                Session session = Session.connect(node.address(), SessionOptions.defaults())) {
            node.script = (_, request) -> request instanceof OpenHeap ? new Heap(1, 0, 64, true) : null;
            RemoteHeap heap = session.openHeap("heap", 64);

            assertThat(heap.canAwaitChange()).isFalse();
            assertThat(heap.caller()).isEmpty();
            assertThatThrownBy(() -> heap.awaitChange(Map.of(heap.root(), 0L), Duration.ZERO).join())
                    .isInstanceOf(UnsupportedOperationException.class);
        }
    }
}
