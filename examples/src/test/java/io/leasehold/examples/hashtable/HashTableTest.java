package io.leasehold.examples.hashtable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.testsupport.Jvm;
import io.leasehold.testsupport.Tier;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Runs the program as `bin/leasehold example hashtable` does: a process that starts the others.
@Timeout(value = 180, unit = TimeUnit.SECONDS)
final class HashTableTest {
    private static final int PATIENCE_SECONDS = 120;

    private final List<Process> started = new ArrayList<>();

    @AfterEach
    void endProcesses() {
        started.forEach(Process::destroyForcibly);
    }

    @Test
    @Tag("long")
    void contentsAreWhatTheyMustBe() throws Exception {
        Process run = start("--processes", "3", "--threads", "4", "--operations", Tier.of("100", "1000"), "--keys", "100");
        assertThat(output(run)).contains(Tier.of("1,200", "12,000") + " operations of 3 processes with 4 threads each")
                .contains("entries is what it must be").containsPattern(": [0-9,]+ a second").doesNotContain("WARNING", "Exception");
        assertThat(exitCode(run)).isZero();
    }

    /// Two hosts, on one; in the long tier twice on the same node.
    @Test
    @Tag("long")
    void contentsAreWhatTheyMustBe_twoHosts() throws Exception {
        NodeOptions options = NodeOptions.ofMemory(128 << 20);
        try (MemoryNode node = MemoryNode.start(options.withDevice(options.device().withAddress("127.0.0.1", 0)))) {
            for (String name : Tier.of(List.of("first"), List.of("first", "second"))) {
                List<Process> hosts = new ArrayList<>();
                for (String host : List.of("1", "2")) {
                    hosts.add(start("--node", node.address().toString(), "--hosts", "2", "--host", host, "--run", name, "--processes", "1",
                            "--threads", "4", "--operations", Tier.of("50", "500"), "--keys", "50"));
                }
                for (Process host : hosts) {
                    assertThat(output(host)).contains(Tier.of("400", "4,000") + " operations of 2 processes", "entries is what it must be")
                            .doesNotContain("WARNING", "Exception");
                    assertThat(exitCode(host)).isZero();
                }
            }
        }
    }

    /// The comparison finds what is not right.
    @Test
    void aWrongEntryIsFound() {
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(32 << 20));
                Table table = Table.open(node.address().toString(), "", "", "")) {
            Map<Long, Long> expected = new HashMap<>(Map.of(1L, 10L, 2L, 20L, 3L, 30L));
            table.entries().putAll(expected);
            assertThat(table.differences(expected)).isEmpty();
            table.entries().put(1L, 11L);
            table.entries().remove(2L);
            table.entries().put(4L, 40L);
            assertThat(table.differences(expected)).containsExactlyInAnyOrder("key 1 is 11, not 10", "key 2 is missing",
                    "key 4 is 40, not null");
        }
    }

    /// What a thread reads wrong, it reports.
    @Test
    void aWrongReadingIsFound() {
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(32 << 20));
                Table table = Table.open(node.address().toString(), "", "", "")) {
            Load.Shape shape = new Load.Shape(1, 1_000, 10, 7);
            new Load(shape, 0, table.entries()).run(_ -> {
            });
            Map<Long, Long> expected = new HashMap<>();
            shape.replay(0, expected);
            assertThat(table.differences(expected)).isEmpty();
            // The same walk again finds what it did not leave there.
            assertThatThrownBy(() -> new Load(shape, 0, table.entries()).run(_ -> {
            })).isInstanceOf(IllegalStateException.class).hasMessageContaining("seed 7");
        }
    }

    @Test
    @Tag("long")
    void saysWhatIsWrong_commandLine() throws Exception {
        for (List<String> arguments : List.of(List.of("--processes", "0"), List.of("--nonsense"), List.of("--node"),
                List.of("--hosts", "2"), List.of("--host", "2"), List.of("--node", "a", "--conf", "b"), List.of("--device", "rxe0"))) {
            Process run = start(arguments.toArray(String[]::new));
            assertThat(output(run)).as("%s", arguments).contains("hashtable: ", "Usage");
            assertThat(exitCode(run)).as("%s", arguments).isEqualTo(2);
        }
    }

    private Process start(String... arguments) throws IOException {
        Process process = Jvm.of(HashTable.class).shortLived().arguments(arguments).builder().redirectErrorStream(true).start();
        started.add(process);
        return process;
    }

    private static String output(Process process) throws IOException {
        return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    private static int exitCode(Process process) throws InterruptedException {
        assertThat(process.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS)).as("it ends").isTrue();
        return process.exitValue();
    }
}
