package io.leasehold.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import org.junit.jupiter.api.Test;

final class RatisWarningsTest {
    private final List<String> lines = new ArrayList<>();
    private final RatisWarnings log = new RatisWarnings(lines::add);

    private void publish(int second, String logger, Level level, Throwable thrown) {
        LogRecord record = new LogRecord(level, "at " + second);
        record.setInstant(Instant.ofEpochSecond(second));
        record.setLoggerName(logger);
        record.setThrown(thrown);
        log.publish(record);
    }

    @Test
    void eachPartOfRatisShowsOneErrorAMinute_andCountsTheRest() {
        for (int second = 0; second <= 60; second++) {
            publish(second, "snapshots", Level.WARNING, new IOException("No space left on device"));
        }
        publish(61, "log", Level.SEVERE, null);
        assertThat(lines).containsExactly("Ratis: at 0: java.io.IOException: No space left on device",
                "Ratis: at 60: java.io.IOException: No space left on device (and 59 more since the last)", "Ratis: at 61");
    }

    @Test
    void aDeadPeerAndAChangeOfLeadersAreNoErrors() {
        publish(0, "appender", Level.WARNING, new IOException(new Transport.Undelivered("refused", null)));
        publish(0, "leader", Level.WARNING, null);
        assertThat(lines).isEmpty();
    }

    @Test
    void aSnapshotThatIsReplacedWhileItIsSentIsNoError_butAnotherMissingFileIs() {
        LogRecord record = new LogRecord(Level.WARNING, "n1->n0-LogAppenderDefault: Failed to installSnapshot (t:4, i:1599)");
        record.setThrown(new IllegalStateException(new NoSuchFileException("snapshot.4_1599")));
        log.publish(record);
        publish(0, "log", Level.WARNING, new NoSuchFileException("log_1-2"));
        assertThat(lines).singleElement().asString().contains("log_1-2");
    }
}
