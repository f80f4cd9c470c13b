package io.leasehold.replication.disk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rig.disk.Disk;
import io.leasehold.testsupport.Jvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// The check of a running group's files on a simulated disk that [refuses what Windows does][Disk#refuseAsWindows].
@EnabledOnOs(OS.LINUX)
@Timeout(120)
@Tag("system")
final class WindowsScrubTest {
    private static final int ROUNDS = 300;
    private static final byte[] VOTE = "term=1\nvotedFor=0\n".getBytes(UTF_8);
    private static final byte[] MEMBERS =
            LogEntryProto.newBuilder().setConfigurationEntry(RaftConfigurationProto.getDefaultInstance()).build().toByteArray();

    public static void main(String[] arguments) throws Exception {
        Path root = Path.of(arguments[0]);
        Path group = GroupFiles.of(root, 1);
        Files.createDirectories(GroupFiles.current(group));
        Files.createDirectories(GroupFiles.watermarks(root));
        storeAsRatis(group);
        AtomicBoolean isRunning = new AtomicBoolean(true);
        AtomicInteger scrubs = new AtomicInteger();
        try (Watermark watermark = Watermark.open(root, 1); ExecutorService thread = Executors.newSingleThreadExecutor()) {
            watermark.keepMembers(0);
            Future<Integer> scrubber = thread.submit(() -> {
                while (isRunning.get()) {
                    GroupFiles.scrub(group, watermark, Mark.NONE);
                    scrubs.incrementAndGet();
                }
                return scrubs.get();
            });
            try {
                for (int round = 0; !scrubber.isDone() && Math.min(round, scrubs.get()) < ROUNDS; round++) {
                    storeAsRatis(group);
                }
            } finally {
                isRunning.set(false);
            }
            assertThat(scrubber.get()).isGreaterThanOrEqualTo(ROUNDS);
        }
    }

    private static void storeAsRatis(Path group) throws IOException {
        Path draft = GroupFiles.current(group).resolve("draft");
        Files.move(Files.write(draft, VOTE), GroupFiles.current(group).resolve("raft-meta"), StandardCopyOption.ATOMIC_MOVE);
        Files.move(Files.write(draft, MEMBERS), MembersFile.in(group), StandardCopyOption.ATOMIC_MOVE);
    }

    @Test
    void theVoteAndTheMembersCanBeReplacedDuringAScrub(@TempDir Path root) throws Exception {
        Disk disk = new Disk(root.resolve("disk"));
        disk.refuseAsWindows();
        ProcessBuilder child = Jvm.of(WindowsScrubTest.class).options("-Dos.name=Windows 11")
                .arguments(root.resolve("disk/files").toString()).builder();
        child.environment().putAll(disk.environment(Disk.compileLibrary(root)));

        assertThat(child.inheritIO().start().waitFor()).isZero();
        assertThat(disk.hits()).as("refused calls").isZero();
    }
}
