package io.leasehold.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class SnapshotScheduleTest {
    private static final int MEBIBYTE = 1 << 20;
    private static final long DATA_BYTES = 100L * MEBIBYTE;

    private final SnapshotSchedule schedule = new SnapshotSchedule();
    private long index;

    SnapshotScheduleTest() {
        schedule.noteCapture(DATA_BYTES);
        schedule.noteFile(DATA_BYTES);
    }

    private void log(int entries, int bytes) {
        IntStream.range(0, entries).forEach(_ -> schedule.noteEntry(++index, bytes));
    }

    @Test
    void aSnapshotBeginsAtHalfOfTheLogsShare_andWritesSlowDownAtAllOfIt() {
        log(49, MEBIBYTE);
        assertThat(schedule.excessBytes(DATA_BYTES)).isNegative();
        log(1, MEBIBYTE);
        assertThat(schedule.excessBytes(DATA_BYTES)).isPositive();
        schedule.noteCapture(DATA_BYTES);
        log(49, MEBIBYTE);
        assertThat(schedule.isOutrun()).isFalse();
        log(1, MEBIBYTE);
        assertThat(schedule.isOutrun()).isTrue();
    }

    @Test
    void deletingAThirdMakesOneAttemptDue() {
        assertThat(schedule.excessBytes(70L * MEBIBYTE)).isNegative();
        assertThat(schedule.excessBytes(65L * MEBIBYTE)).isPositive();
        schedule.noteCapture(65L * MEBIBYTE);
        assertThat(schedule.excessBytes(65L * MEBIBYTE)).isNegative();
    }

    @Test
    void theLogKeepsFewerEntriesIfTheyAreLong() {
        log(100, 1);
        assertThat(schedule.purgeIndex(100)).isEqualTo(84);
        log(100, MEBIBYTE);
        assertThat(schedule.purgeIndex(200)).isEqualTo(196);
        assertThat(schedule.purgeIndex(150)).isEqualTo(150);
    }
}
