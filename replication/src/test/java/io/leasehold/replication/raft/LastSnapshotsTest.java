package io.leasehold.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class LastSnapshotsTest {
    private final List<Group> begun = new ArrayList<>();
    private long nowNanos;
    private long freeBytes = Long.MAX_VALUE;
    private long cancelledNanos = Long.MAX_VALUE;

    /// Its snapshot takes so long.
    private final class Group implements LastSnapshots.Candidate {
        private final long stateBytes;
        private final Duration writing;
        private long doneNanos;

        Group(long stateBytes, Duration writing) {
            this.stateBytes = stateBytes;
            this.writing = writing;
        }

        @Override
        public boolean awaitWriter(Duration timeout) {
            nowNanos = Math.clamp(doneNanos, nowNanos, nowNanos + timeout.toNanos());
            return nowNanos >= doneNanos;
        }

        @Override
        public boolean gains() {
            return true;
        }

        @Override
        public long stateBytes() {
            return stateBytes;
        }

        @Override
        public void begin() {
            begun.add(this);
            doneNanos = nowNanos + writing.toNanos();
        }
    }

    private void stop(Group... groups) {
        new LastSnapshots(() -> freeBytes, () -> nowNanos, () -> nowNanos >= cancelledNanos).write(List.of(groups));
    }

    @Test
    void allGroupsShareFiveSeconds() {
        Group quick = new Group(1, Duration.ofSeconds(3));
        Group hung = new Group(1, Duration.ofDays(1));
        stop(quick, hung, new Group(1, Duration.ZERO));
        assertThat(begun).containsExactly(quick, hung);
        assertThat(Duration.ofNanos(nowNanos)).hasSeconds(5);
    }

    @Test
    void aFailureOfTheNodeEndsTheWait() {
        cancelledNanos = Duration.ofSeconds(1).toNanos();
        Group hung = new Group(1, Duration.ofDays(1));
        stop(hung, new Group(1, Duration.ZERO));
        assertThat(begun).containsExactly(hung);
        assertThat(nowNanos).isEqualTo(cancelledNanos);
    }

    @Test
    void aGroupIsLeftOut_ifTheDiskLacksRoomForIt() {
        freeBytes = (256 + 2 * 100) << 20;
        Group fitting = new Group(100 << 20, Duration.ZERO);
        stop(new Group(101 << 20, Duration.ZERO), fitting);
        assertThat(begun).containsExactly(fitting);
    }

    @Test
    void aGroupIsLeftOut_ifItIsTooLargeForTheTime() {
        Group fitting = new Group(1 << 30, Duration.ZERO);
        stop(new Group((1 << 30) + 1, Duration.ZERO), fitting);
        assertThat(begun).containsExactly(fitting);
    }
}
