package io.leasehold.structures.internal.client.memory;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.HeapKind;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.structures.Protection;
import io.leasehold.structures.internal.memory.StaleAccess;
import org.junit.jupiter.api.Test;

final class LeasedAccessTest {
    /// Of several accesses that begin together, one may only say what the others rely on.
    @Test
    void anAccessWithoutSteps_doesNotBegin_whereWhatItReliesOnHasEnded() {
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(16 << 20));
                Session session = Session.connect(node.address(), SessionOptions.defaults());
                LeasedMemory memory = Memories.open(session, "relied-on", 64, Protection.STRUCTURE, LeaseTerms.DEFAULT)) {
            long address = memory.allocate(HeapKind.DATA, 64);
            memory.readLease(HeapKind.DATA, address, memory.leaseNanos()).lease().close();
            LeasedAccess access = memory.partAccess();
            access.restart();
            access.rely(address);
            assertThatThrownBy(access::start).isInstanceOf(StaleAccess.class);
            memory.readLease(HeapKind.DATA, address, memory.leaseNanos());
            access.restart();
            access.rely(address);
            access.start();
            access.await();
            access.confirm();
            access.dispose();
        }
    }
}
