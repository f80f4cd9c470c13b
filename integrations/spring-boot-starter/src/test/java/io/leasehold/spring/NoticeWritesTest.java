package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class NoticeWritesTest {
    private static final Duration LIMIT = Duration.ofMinutes(1);

    private final NoticeWrites writes = new NoticeWrites(Duration.ZERO);
    private final CountDownLatch nodeResponds = new CountDownLatch(1);
    private final List<Integer> written = new CopyOnWriteArrayList<>();

    @AfterEach
    void endWrites() {
        nodeResponds.countDown();
    }

    private void stall() {
        Uninterruptibles.awaitUninterruptibly(nodeResponds);
    }

    @Test
    void aStalledWriteHoldsUpTheLaterOnesOfItsSessionAlone() throws Exception {
        CountDownLatch otherSession = new CountDownLatch(1);
        writes.submit("a", 0, this::stall);
        for (int i = 0; i < 100; i++) {
            int number = i;
            writes.submit("a", 0, () -> written.add(number));
        }
        writes.submit("b", 0, otherSession::countDown);

        assertThat(otherSession.await(LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
        assertThat(written).isEmpty();
        nodeResponds.countDown();
        assertThat(writes.awaitAll(LIMIT)).isTrue();
        assertThat(written).hasSize(100).isSorted();
    }

    @Test
    void pendingWritesAreBoundedAndGiveTheirRoomBack() {
        assertThat(writes.submit("a", 63 << 20, this::stall)).isTrue();

        assertThat(writes.submit("b", 1 << 20, () -> written.add(1))).isFalse();

        nodeResponds.countDown();
        assertThat(writes.awaitAll(LIMIT)).isTrue();
        assertThat(writes.submit("b", 1 << 20, () -> written.add(2))).isTrue();
        assertThat(writes.awaitAll(LIMIT)).isTrue();
        assertThat(written).containsExactly(2);
    }
}
