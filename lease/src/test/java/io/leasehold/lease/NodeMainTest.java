package io.leasehold.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rdma.DeviceOptions;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Ports;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
final class NodeMainTest {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    private int run(InputStream in, CountDownLatch asked, String... arguments) {
        return NodeMain.run(List.of(arguments), in, new PrintStream(out, true, StandardCharsets.UTF_8),
                new PrintStream(err, true, StandardCharsets.UTF_8), asked);
    }

    private int run(String... arguments) {
        return run(InputStream.nullInputStream(), new CountDownLatch(1), arguments);
    }

    @Test
    void aNodeSaysWhereItIsAndEndsWithItsInput() {
        int status = run(new ByteArrayInputStream("ignored\n".getBytes(StandardCharsets.UTF_8)), new CountDownLatch(1),
                "--memory", "16m", "--node", "7", "--until-stdin-closes");
        assertThat(status).isZero();
        assertThat(out.toString(StandardCharsets.UTF_8))
                .matches("leasehold node 7 at soft:127\\.0\\.0\\.1:\\d+/[0-9a-f]{16}, 16 MiB\\R"
                        + "leasehold node 7 needs up to \\d+ MiB with a Java heap of \\d+ MiB, and 3 MiB for each session\\R");
        assertThat(err.size()).isZero();
    }

    @Test
    @Tag("long")
    void aNodeServesUntilItIsAsked() throws InterruptedException {
        CountDownLatch asked = new CountDownLatch(1);
        int[] status = {-1};
        Thread thread = Thread.ofPlatform().start(() -> status[0] = run(InputStream.nullInputStream(), asked, "--memory", "1g"));
        Await.until(Duration.ofSeconds(50), "the node says where it is",
                () -> out.toString(StandardCharsets.UTF_8).contains(", 1 GiB" + System.lineSeparator()));
        String address = out.toString(StandardCharsets.UTF_8).replaceAll("(?s).* at (\\S+)/.*", "$1");
        SessionOptions options = SessionOptions.defaults().withDevice(DeviceOptions.soft());
        try (Session session = Session.connect(address, options)) {
            assertThat(session.acquireRead(session.allocate(64), 64, Duration.ofSeconds(1)).isLive()).isTrue();
        }
        asked.countDown();
        thread.join();
        assertThat(status[0]).isZero();
    }

    @ParameterizedTest
    @CsvSource({
        "'', --memory is missing",
        "--memory, --memory needs a value",
        "--memory 2x, --memory 2x is no size",
        "--memory 2t, between 1 MiB and 256 GiB",
        "--memory 1.2g, is no multiple of 1 MiB",
        "--memory 1m --host 127.0.0.1:1 --port 2, names another port",
        "--memory 100k, is no multiple of 1 MiB",
        "--memory 999999999999g, is no multiple of 1 MiB",
        "--memory 2g --port 65536, --port 65536 is no number from 0 to 65535",
        "--memory 2g --node -1, --node -1 is no number from 0 to 1023",
        "--memory 2g --device mlx5_0, --device 'mlx5_0' names no device; write soft",
        "--memory 2g --device soft:rxe0, --device 'soft:rxe0' names no device",
        "--memory 2g --fast, unknown argument '--fast'"
    })
    void aWrongCommandLineIsExplained(String line, String sentence) {
        assertThat(run(line.isEmpty() ? new String[0] : line.split(" "))).isEqualTo(2);
        assertThat(err.toString(StandardCharsets.UTF_8)).startsWith("leasehold node: ").contains(sentence).contains("Usage:");
        assertThat(out.size()).isZero();
    }

    @Test
    void troubleIsOneSentence() {
        assertThat(run("--memory", "1m", "--conf", "no/such/file")).isEqualTo(1);
        assertThat(err.toString(StandardCharsets.UTF_8).lines()).singleElement().asString()
                .contains("no/such/file cannot be read");
    }

    /// On any machine: none has a device of this name.
    @Test
    void aDeviceThatIsNotThereIsOneSentence() {
        assertThat(run("--memory", "1m", "--device", "verbs:none")).isEqualTo(1);
        assertThat(err.toString(StandardCharsets.UTF_8).lines()).singleElement().asString()
                .containsAnyOf("no RDMA on this machine: ", "no RDMA device is called 'none'");
        assertThat(out.size()).isZero();
    }

    @Test
    void helpIsNoTrouble() {
        assertThat(run("--help")).isZero();
        assertThat(out.toString(StandardCharsets.UTF_8)).contains("--until-stdin-closes");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--conf FILE --node 1", "--conf FILE --host ADDRESS", "--node 1 --host ADDRESS"})
    void listensAtTheAddressOfItsLineOrOption(String options, @TempDir Path folder) throws IOException {
        String address = "127.0.0.1:" + Ports.unused();
        Path file = Files.writeString(folder.resolve("cluster.conf"), "127.0.0.2 7471 memory\n" + address + " memory\n");
        assertThat(runWith(file, options.replace("ADDRESS", address))).as("%s", err).isZero();
        assertThat(out.toString(StandardCharsets.UTF_8)).startsWith("leasehold node 1 at soft:" + address + "/").contains("16 MiB");
    }

    @ParameterizedTest
    @CsvSource({"--node 2, no memory node", "--node 0 --port 7472, no memory node", "--device verbs, no memory node",
        "--host 127.0.0.1, several memory nodes"})
    void refusesOptionsThatSelectNoSingleLine(String options, String cause, @TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("cluster.conf"), "127.0.0.1 7471 memory\n127.0.0.1 7472 memory\n");
        assertThat(runWith(file, "--conf FILE " + options)).isEqualTo(1);
        assertThat(err.toString(StandardCharsets.UTF_8)).contains(file.toString(), cause);
    }

    private int runWith(Path file, String options) {
        return run(Stream.of(("--memory 16MiB --until-stdin-closes " + options).split(" "))
                .map(word -> word.equals("FILE") ? file.toString() : word).toArray(String[]::new));
    }
}
