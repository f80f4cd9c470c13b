package io.leasehold.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.WorkQueueBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
final class WorkQueueCommandsTest {
    private static final Duration DAY = Duration.ofDays(1);

    private static void fill(WorkQueueBuilder<String> builder) throws InterruptedException {
        var queue = builder.capacity(4).visibility(DAY).maxDeliveries(3).open();
        queue.addAll(List.of("dead", "held", "ready"));
        queue.add("delayed", DAY);
        assertThat(queue.receive(2, DAY).getFirst().reject("unpaid")).isTrue();
    }

    private static void assertRestored(Shell shell, Leasehold client) {
        assertThat(shell.ok("ls")).containsPattern("work +work-queue +utf-8");
        assertThat(shell.ok("info", "work").lines()).contains("type: work-queue", "capacity: 4", "visibilityMillis: 86400000",
                "maxDeliveries: 3", "size: 4", "ready: 2", "delayed: 1", "inFlight: 0", "deadLetters: 1");
        assertThat(client.workQueue("work", Codec.UTF_8).open().scan().map(job -> job.value() + job.deliveries() + job.isDeadLetter()))
                .containsExactly("dead1true", "held1false", "ready0false", "delayed0false");
        assertThat(shell.ok("scan", "work").lines()).hasSize(4).first().asString().matches("dead\t\\d+\t1\tunpaid");
    }

    @Test
    void aDumpKeepsDelaysCountsAndDeadLetters(@TempDir Path root) throws InterruptedException {
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(32 << 20));
                Leasehold client = Leasehold.connect("127.0.0.1:" + node.address().port())) {
            Shell shell = new Shell("127.0.0.1:" + node.address().port());
            fill(client.workQueue("work", Codec.UTF_8));
            shell.ok("dump", root.resolve("dump"));
            shell.ok("restore", root.resolve("dump"), "--replace");
            assertRestored(shell, client);
        }
    }

    @Test
    void pushAndPopTakeAWorkQueue(@TempDir Path root) {
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(32 << 20));
                Leasehold client = Leasehold.connect("127.0.0.1:" + node.address().port())) {
            Shell shell = new Shell("127.0.0.1:" + node.address().port());
            var queue = client.workQueue("work", Codec.UTF_8).capacity(2).open();
            long id = Long.parseLong(shell.ok("push", "work", "tomorrow", "--delay", "1d"));
            shell.ok("push", "work", "now");
            shell.fails(5, "capacity", "push", "work", "too many");
            shell.fails(2, "needs a work queue", "push", "plain", "later", "--delay", "1s");
            assertThat(shell.run("pop", "work", "--file", root.resolve("missing/file")).code()).isNotZero();

            assertThat(shell.ok("pop", "work")).isEqualTo("now");
            shell.fails(3, "no job that is ready", "pop", "work");
            assertThat(queue.cancel(id)).isTrue();
            assertThat(queue.counts().total()).isZero();
        }
    }

    @Test
    @Tag("long")
    void aReplicatedOneIsDumpedFromItsLeaderOrItsDirectory_andRestoredEitherWay(@TempDir Path root) throws Exception {
        try (Shell.Node node = Shell.Node.start("--data", root.resolve("old")); Leasehold client = Leasehold.connect(node.address())) {
            fill(client.workQueue("work", Codec.UTF_8).replicas(1));
            client.workQueue("unused", Codec.UTF_8).replicas(1).open().close();
            new Shell(node.address()).ok("dump", root.resolve("live"));
        }
        assertThat(Shell.execute("dump", "--data", root.resolve("old").toString(), root.resolve("salvaged").toString()).code()).isZero();
        try (Shell.Node node = Shell.Node.start("--data", root.resolve("new")); Leasehold client = Leasehold.connect(node.address())) {
            Shell shell = new Shell(node.address());
            for (String dump : List.of("live", "salvaged")) {
                for (int replicas = 0; replicas <= 1; replicas++) {
                    shell.ok("restore", root.resolve(dump), "--replace", "--replicas", replicas);
                    assertRestored(shell, client);
                    assertThat(shell.ok("info", "unused").lines()).contains("size: 0", "replicas: " + replicas);
                }
            }
        }
    }
}
