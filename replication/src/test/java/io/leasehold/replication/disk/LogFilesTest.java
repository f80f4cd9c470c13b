package io.leasehold.replication.disk;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The open segment changes its name after a scrub has listed it.
final class LogFilesTest {
    @TempDir
    Path group;
    private final Mark mark = new Mark();
    private List<LogSegment.Name> listed;
    private Path closed;

    @BeforeEach
    void listAndThenClose() throws IOException {
        Path open = Files.createDirectories(GroupFiles.current(group)).resolve("log_inprogress_0");
        try (DataOutputStream out = new DataOutputStream(Files.newOutputStream(open))) {
            out.write("RaftLog1".getBytes(US_ASCII));
            for (int index = 0; index <= 2; index++) {
                LogEntryProto entry = LogEntryProto.newBuilder().setTerm(1).setIndex(index).build();
                entry.writeDelimitedTo(out);
                out.writeInt(LogSegment.checksumOf(entry.toByteArray()));
            }
        }
        mark.index = 2;
        listed = LogFiles.list(group);
        closed = Files.move(open, open.resolveSibling("log_0-2"));
    }

    private LogFiles read() throws IOException {
        return new LogFiles(group, listed, 0, mark, 0);
    }

    @Test
    void aRenamedSegmentIsComplete() throws IOException {
        assertThat(read().isComplete()).isTrue();
    }

    @Test
    void damageIsFoundUnderTheNewName() throws IOException {
        byte[] bytes = Files.readAllBytes(closed);
        bytes[bytes.length - 1] ^= 1;
        Files.write(closed, bytes);

        LogFiles log = read();

        assertThat(log.isComplete()).isFalse();
        assertThat(log.lack()).hasMessageContaining(closed + " is damaged");
    }

    @Test
    void aDeletedSegmentIsNotTakenForARenamedOne() throws IOException {
        Files.move(closed, closed.resolveSibling("log_3-5"));

        assertThatThrownBy(this::read).isInstanceOf(NoSuchFileException.class);
    }
}
