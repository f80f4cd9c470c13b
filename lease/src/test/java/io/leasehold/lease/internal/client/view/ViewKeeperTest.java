package io.leasehold.lease.internal.client.view;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.internal.resident.HeapView;
import io.leasehold.lease.internal.resident.Reuses;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ViewKeeperTest {
    private final AtomicLong nanos = new AtomicLong();
    private final Reuses reuses = Reuses.beginIn(ByteBuffer.allocateDirect(Reuses.BYTES));
    private final ViewKeeper keeper = new ViewKeeper(_ -> new SessionViews.Outcome(new HeapView(new HeapView.Parts(
            List.of(new HeapView.Space(0, ByteBuffer.allocate(Long.BYTES))), reuses, reuses.layout(), null), () -> true), null, false),
            nanos::get);

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theViewOfAHeapThatKeepsChangingStaysOnlyWhileItIsRead(boolean isRead) {
        boolean isOpen = true;
        for (int tick = 0; tick < 10 && isOpen; tick++) {
            reuses.endViews();
            assertThat(keeper.refresh()).isNull();
            if (isRead) {
                long _ = keeper.afterMiss(null).begin();
            }
            nanos.addAndGet(Duration.ofSeconds(20).toNanos());
            isOpen = keeper.tick(true);
        }
        assertThat(isOpen).isEqualTo(isRead);
    }
}
