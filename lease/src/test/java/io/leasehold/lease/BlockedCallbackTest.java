package io.leasehold.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Timeout(60)
@Tag("system")
final class BlockedCallbackTest {
    private static final Duration TERM = Duration.ofSeconds(2);

    @ParameterizedTest
    @EnumSource(names = {"LOCAL", "TCP"})
    void aLeaseIsExtended_whileAnActionOnAFutureOfItsSessionBlocks(Link link) throws Exception {
        SessionOptions options = SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(link));
        CompletableFuture<Void> blocks = new CompletableFuture<>();
        CompletableFuture<Void> mayEnd = new CompletableFuture<>();
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(1 << 20));
                Session holder = Session.connect(node.address(), options);
                Session rival = Session.connect(node.address(), options)) {
            LeaseRequest kept = LeaseRequest.write(holder.openOrCreate("kept", 8).address(), 8, TERM);
            LeaseRequest awaited = LeaseRequest.write(holder.openOrCreate("awaited", 8).address(), 8, TERM.multipliedBy(10));
            Lease lease = holder.acquire(kept.autoExtended());
            Lease obstacle = rival.acquire(awaited);
            CompletableFuture<Void> _ = holder.acquireAsync(awaited.withPatience(TERM.multipliedBy(10))).thenRun(() -> {
                blocks.complete(null);
                mayEnd.join();
            });
            obstacle.close();
            blocks.get();
            try {
                assertThatThrownBy(() -> rival.acquire(kept.withPatience(Duration.ofSeconds(5))))
                        .isInstanceOf(LeaseConflictException.class);
                assertThat(lease.isLive()).isTrue();
            } finally {
                mayEnd.complete(null);
            }
        }
    }
}
