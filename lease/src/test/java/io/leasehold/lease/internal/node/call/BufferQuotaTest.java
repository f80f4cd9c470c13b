package io.leasehold.lease.internal.node.call;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.internal.protocol.RefusedException;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

final class BufferQuotaTest {
    @Test
    void sessionsShareTheNodesBuffers_exceptForSmallPayloads() throws RefusedException {
        Semaphore nodeBytes = new Semaphore(10_000);
        BufferQuota first = new BufferQuota(nodeBytes);
        BufferQuota second = new BufferQuota(nodeBytes);
        int reserved = first.reserve(10_000);

        assertThatThrownBy(() -> second.reserve(1025)).isInstanceOf(RefusedException.class).hasMessageContaining("Java heap");
        assertThat(second.reserve(1024)).isZero();

        first.release(reserved);
        assertThat(second.reserve(10_000)).isEqualTo(10_000);
    }
}
