package io.leasehold.lease.internal.client.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rdma.AccessFlag;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.rdma.MemoryRegion;
import io.leasehold.rdma.ProtectionDomain;
import io.leasehold.rdma.RdmaDevice;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Of a waiter whose time is over and whoever ends the chain just then, exactly one has the chain and its memory.
class WorkChainTest {
    private final RdmaDevice device = RdmaDevice.open(DeviceOptions.soft().withLinks(Link.LOCAL));
    private final ProtectionDomain domain = device.allocateProtectionDomain();
    private final Arena arena = Arena.ofShared();
    private final MemorySegment memory = arena.allocate(64, 64);
    private final MemoryRegion region = domain.register(memory, Set.of(AccessFlag.LOCAL_WRITE));
    private final WorkChain chain = new WorkChain(0, 1, region, memory);

    @AfterEach
    void close() {
        region.close();
        arena.close();
        domain.close();
        device.close();
    }

    @Test
    void whatIsLeftOnTheWayIsReclaimedOnce() {
        chain.setState(WorkChain.POSTED);
        assertThat(chain.leave()).isTrue();
        long use = chain.use();
        chain.setState(WorkChain.ENDED);
        assertThat(chain.wasLeft(use)).isTrue();
        assertThat(chain.wasLeft(use)).isFalse();
    }

    /// The thread that ends it may stand still for as long as the next operation takes, and the one after that.
    @Test
    void whoIsHeldUpEndingOneUseDoesNotReclaimTheNext() {
        long use = chain.use();
        chain.setState(WorkChain.ENDED);
        assertThat(chain.leave()).as("left, though it has ended").isFalse();
        chain.clear();
        chain.setState(WorkChain.ENDED);
        assertThat(chain.wasLeft(use)).isFalse();
        chain.clear();
        chain.setState(WorkChain.POSTED);
        assertThat(chain.leave()).isTrue();
        assertThat(chain.wasLeft(use)).isFalse();
        assertThat(chain.wasLeft(chain.use())).isTrue();
    }
}
