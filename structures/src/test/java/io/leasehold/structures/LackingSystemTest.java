package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Resources;
import io.leasehold.lease.NodeMain;
import io.leasehold.rig.Child;
import io.leasehold.rig.TestCluster;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Jvm;
import io.leasehold.testsupport.Ports;
import io.leasehold.testsupport.Tier;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A node on a system that lacks something which mapped reads need. The preloaded `lacking.c` imitates that system.
@Timeout(180)
@EnabledOnOs(value = OS.LINUX, disabledReason = "mapped reads need Linux")
@Tag("system")
final class LackingSystemTest {
    private static Path library;
    @TempDir
    private Path lacks;
    private Child node;
    private String address;

    @BeforeAll
    static void compile(@TempDir Path directory) throws IOException, InterruptedException {
        Tier.needsPackage("gcc");
        Path source = Files.write(directory.resolve("lacking.c"),
                Resources.toByteArray(Resources.getResource(LackingSystemTest.class, "lacking.c")));
        library = directory.resolve("lacking.so");
        assertThat(new ProcessBuilder("gcc", "-Wall", "-shared", "-fPIC", "-o", library.toString(), source.toString(), "-ldl")
                .redirectError(ProcessBuilder.Redirect.INHERIT).start().waitFor()).isZero();
    }

    /// Returns the file of the lack.
    private File startWithout(String lack) throws IOException {
        File file = Files.createFile(lacks.resolve(lack)).toFile();
        int port = Ports.unused();
        ProcessBuilder command = Child.small(Jvm.of(NodeMain.class))
                .arguments(List.of("--memory", "16m", "--port", port, "--until-stdin-closes")).builder();
        command.environment().putAll(Map.of("LD_PRELOAD", library.toString(), "LEASEHOLD_LACKS", lacks.toString()));
        node = new Child(command.redirectError(lacks.resolve("log").toFile()));
        assertThat(node.readLine()).startsWith("leasehold node");
        address = "127.0.0.1:" + port;
        return file;
    }

    @AfterEach
    void stop() {
        node.dismiss();
    }

    private static RemoteHashMap<Integer, Integer> filledMap(Leasehold client) {
        var map = client.map("map", Codec.INT, Codec.INT).timeout(TestCluster.LONG).open();
        map.put(1, 2);
        return map;
    }

    private void assertIsLoggedOnce(String words) {
        assertThat(node.log()).containsOnlyOnce(words).doesNotContain("\tat ");
    }

    @Test
    void aNodeWhoseSealsDoNotHoldServesByCalls_andHandsOutNoFile() throws IOException {
        File _ = startWithout("seal");
        for (int i = 0; i < 2; i++) {
            try (Leasehold client = Leasehold.builder().nodes(address).connect()) {
                var map = filledMap(client);
                assertThat(map.readPath().toString()).startsWith("by calls").contains("does not enforce", "pwrite", "mprotect");
                assertThat(IntStream.range(0, 100).map(_ -> map.get(1))).containsOnly(2);
            }
        }
        assertThat(Files.readString(Path.of("/proc/" + node.process().pid() + "/maps"))).doesNotContain("leasehold-pages");
        assertIsLoggedOnce("does not enforce");
    }

    @ParameterizedTest
    @CsvSource({"instances, raise fs.inotify.max_user_instances", "watches, raise fs.inotify.max_user_watches", "ends, does not report"})
    void aLackOfInotifyIsLoggedOnce_andReadsAreMappedWhenItEnds(String lack, String words) throws IOException {
        File calls = startWithout(lack);
        try (Leasehold client = Leasehold.builder().nodes(address).connect()) {
            var map = filledMap(client);
            assertThat(map.readPath().toString()).startsWith("by calls").contains(words);
            long firstCalls = calls.length();
            Await.until(TestCluster.LONG, "the node has tried again", () -> {
                assertThat(map.readPath().toString()).contains(words);
                return calls.length() > firstCalls;
            });
            assertThat(map.get(1)).isEqualTo(2);
            Files.delete(calls.toPath());
            Await.until(TestCluster.LONG, "it is mapped", () -> map.readPath().isMapped());
            assertThat(map.get(1)).isEqualTo(2);
        }
        assertIsLoggedOnce(words);
    }
}
