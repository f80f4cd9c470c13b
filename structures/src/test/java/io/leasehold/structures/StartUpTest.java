package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.testsupport.Jvm;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// What a new JVM loads until its first `put` has returned, which decides how long that takes.
@Timeout(120)
final class StartUpTest {
    /// Puts one entry through the node at an address, over TCP.
    static final class FirstPut {
        private FirstPut() {
        }

        public static void main(String[] arguments) {
            SessionOptions options = SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(Link.TCP));
            Leasehold client = Leasehold.builder().nodes(arguments[0]).options(options).connect();
            client.map("map", Codec.UTF_8, Codec.UTF_8).open().put("key", "value");
            Runtime.getRuntime().halt(0);
        }
    }

    @Test
    void aClientThatOnlyCallsLoadsNoDataPathAndFewOtherClasses(@TempDir Path directory) throws Exception {
        Path log = directory.resolve("loaded");
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(16 << 20))) {
            Process client = Jvm.of(FirstPut.class).options("-XX:+UnlockDiagnosticVMOptions", "-XX:+BytecodeVerificationRemote",
                    "-Xlog:class+load:file=" + log + ":none").arguments("127.0.0.1:" + node.address().port()).start();
            try {
                assertThat(client.waitFor()).isZero();
            } finally {
                client.destroyForcibly();
            }
        }
        List<String> own = Files.readAllLines(log).stream().filter(line -> line.startsWith("io.leasehold."))
                .map(line -> line.substring(0, line.indexOf(' '))).map(name -> name.substring(name.lastIndexOf('.') + 1)).toList();

        assertThat(own).contains("RemoteHashMap")
                .doesNotContain("DataPlane", "ChainPath", "SparePairs", "Recovery", "Renewals", "VerbsProvider", "QueueType")
                .doesNotContain("MapDriver", "MapOperation", "Resizer", "LeasedAccess")
                .as("with lambdas").hasSizeLessThan(600);
        assertThat(own).filteredOn(name -> name.startsWith("ControlMessage$")).hasSizeLessThan(55);
    }
}
