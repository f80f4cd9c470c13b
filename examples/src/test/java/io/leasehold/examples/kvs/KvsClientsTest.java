package io.leasehold.examples.kvs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.leasehold.lease.Cluster;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.MemcachedConf;
import io.leasehold.testsupport.Jvm;
import io.leasehold.testsupport.Memcached;
import io.leasehold.testsupport.Tier;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.spy.memcached.CASResponse;
import net.spy.memcached.CASValue;
import net.spy.memcached.ConnectionFactoryBuilder;
import net.spy.memcached.MemcachedClient;
import net.spy.memcached.transcoders.SerializingTranscoder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Foreign clients, and the tests and benchmarks of foreign clients, as they are, against the program: a process of its own.
@Timeout(value = 180, unit = TimeUnit.SECONDS)
@Tag("system")
final class KvsClientsTest {
    private static final int PATIENCE_SECONDS = 120;
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Pattern GREETING = Pattern.compile("kvs: serving the map 'kvs' of the "
            + "(?:node at (\\S+)|cluster that \\S+ leads to) to clients at \\S+:(\\d+)");
    private static final Path PYTEST = Path.of("/usr/lib/python3/dist-packages/pytest");
    private static final Path PYMEMCACHE = Path.of("/usr/lib/python3/dist-packages/pymemcache/test/test_integration.py");

    @TempDir
    Path directory;

    private final List<Process> started = new ArrayList<>();
    private String node = "";
    private int port;

    @BeforeEach
    void start() throws IOException {
        port = startServer();
    }

    @AfterEach
    void end() {
        started.forEach(Process::destroyForcibly);
    }

    /// @return its port
    private int startServer(String... more) throws IOException {
        Process server = kvs(Stream.concat(Stream.of("--port", "0", "--until-stdin-closes"), Stream.of(more)).toArray(String[]::new));
        String line = server.inputReader().readLine();
        Matcher greeting = GREETING.matcher(String.valueOf(line));
        assertThat(greeting.matches()).as("%s", line).isTrue();
        node = String.valueOf(greeting.group(1));
        return Integer.parseInt(greeting.group(2));
    }

    private Process kvs(String... arguments) throws IOException {
        return java(Kvs.class.getName(), arguments);
    }

    private Process java(String mainClass, String... arguments) throws IOException {
        Process process = Jvm.of(mainClass).shortLived().options("-Xmx512m").arguments(arguments).builder()
                .redirectErrorStream(true).start();
        started.add(process);
        return process;
    }

    private static MemcachedClient spy(int port) throws IOException {
        return new MemcachedClient(new ConnectionFactoryBuilder().setOpTimeout(PATIENCE.toMillis()).build(),
                List.of(new InetSocketAddress("127.0.0.1", port)));
    }

    @Test
    void spymemcached() throws Exception {
        MemcachedClient client = spy(port);
        try {
            assertThat(client.set("a", 0, "first").get()).isTrue();
            assertThat(client.add("a", 0, "second").get()).isFalse();
            CASValue<Object> value = client.gets("a");
            assertThat(value.getValue()).isEqualTo("first");
            assertThat(client.cas("a", value.getCas(), "second")).isEqualTo(CASResponse.OK);
            assertThat(client.cas("a", value.getCas(), "third")).isEqualTo(CASResponse.EXISTS);
            assertThat(client.append("a", " more").get()).isTrue();
            assertThat(client.get("a")).isEqualTo("second more");
            assertThat(client.incr("n", 5, 41)).isEqualTo(41);
            assertThat(client.incr("n", 1)).isEqualTo(42);
            assertThat(client.decr("n", 50)).isZero();
            assertThat(client.touch("a", 100).get()).isTrue();
            assertThat(client.delete("a").get()).isTrue();
            assertThat(client.get("a")).isNull();
            List<String> keys = IntStream.range(0, 2_000).mapToObj(i -> "key" + i).toList();
            for (String key : keys) {
                client.set(key, 0, "value of " + key);
            }
            byte[] large = new byte[900_000];
            new Random(1).nextBytes(large);
            // Its transcoder would compress it otherwise.
            SerializingTranscoder plain = new SerializingTranscoder();
            plain.setCompressionThreshold(Integer.MAX_VALUE);
            assertThat(client.set("large", 0, large, plain).get()).isTrue();
            assertThat((byte[]) client.get("large")).isEqualTo(large);
            assertThat(client.getBulk(keys)).isEqualTo(keys.stream().collect(Collectors.toMap(key -> key, key -> "value of " + key)));
            assertThat(client.getStats()).allSatisfy((_, stats) -> assertThat(stats).containsEntry("curr_items", "2002"));
            assertThat(client.flush().get()).isTrue();
            assertThat(client.getBulk(keys)).isEmpty();
        } finally {
            client.shutdown();
        }
    }

    @Test
    @Tag("long")
    void aSecondServerProcessOnTheSameMapSeesTheSameData() throws Exception {
        int secondPort = startServer("--node", node);
        MemcachedClient first = spy(port);
        MemcachedClient second = spy(secondPort);
        try {
            assertThat(first.set("a", 0, "by the first").get()).isTrue();
            assertThat(second.get("a")).isEqualTo("by the first");
            CASValue<Object> read = first.gets("a");
            assertThat(second.cas("a", read.getCas(), "by the second")).isEqualTo(CASResponse.OK);
            assertThat(first.cas("a", read.getCas(), "too late")).isEqualTo(CASResponse.EXISTS);
            assertThat(first.get("a")).isEqualTo("by the second");
            started.get(1).destroyForcibly().waitFor();
            assertThat(first.get("a")).as("the second server was killed").isEqualTo("by the second");
        } finally {
            first.shutdown();
            second.shutdown();
        }
    }

    @Test
    @Tag("long")
    void itemsLieInTheMemoryOfTheNodesThatRegister() throws Exception {
        try (Memcached board = Memcached.start()) {
            Path conf = Files.writeString(directory.resolve("memcached.conf"), board.host() + "\n" + board.port() + "\n");
            for (int i = 0; i < 2; i++) {
                java("io.leasehold.lease.NodeMain", "--memory", "64m", "--conf", conf.toString(), "--node", String.valueOf(i),
                        "--until-stdin-closes");
            }
            try (Cluster cluster = Cluster.watch(new MemcachedConf(board.host(), board.port()), "leasehold", PATIENCE)) {
                cluster.await(2, PATIENCE);
                MemcachedClient client = spy(startServer("--conf", conf.toString()));
                try (Session session = Session.connect(cluster, SessionOptions.defaults())) {
                    for (int i = 0; i < 500; i++) {
                        assertThat(client.set("key" + i, 1_000, "value " + i).get()).isTrue();
                    }
                    assertThat(client.getBulk(IntStream.range(0, 500).mapToObj(i -> "key" + i).toList())).hasSize(500)
                            .allSatisfy((key, value) -> assertThat(value).isEqualTo("value " + key.substring(3)));
                    assertThat(session.usage()).hasSize(2).allSatisfy(usage -> assertThat(usage.heapBytes()).isPositive());
                } finally {
                    client.shutdown();
                }
            }
        }
    }

    /// libmemcached's test of conformance with the text protocol.
    @Test
    @Tag("long")
    void memcapable() throws Exception {
        String output = output(program("memccapable", "memcapable"), "-a", "-h", "127.0.0.1", "-p", String.valueOf(port));
        assertThat(output).contains("All tests passed").doesNotContain("FAIL");
    }

    /// libmemcached's load generator, which checks each value that it reads.
    @Test
    @Tag("long")
    void memaslap() throws Exception {
        int sets = Tier.of(200, 2_000);
        String output = output(program("memcaslap", "memaslap"), "-s", "127.0.0.1:" + port, "-T", "1", "-c", "8",
                "-x", String.valueOf(10 * sets), "-v", "1.0", "-d", "4");
        assertThat(output).contains("cmd_get: " + 9 * sets, "cmd_set: " + sets, "get_misses: 0", "verify_misses: 0", "verify_failed: 0");
    }

    /// libmemcached's commands for a shell.
    @Test
    @Tag("long")
    void memcpAndMemcat() throws Exception {
        Path file = Files.writeString(directory.resolve("file"), "what is in the file\n".repeat(1_000));
        String server = "--servers=127.0.0.1:" + port;
        assertThat(output(program("memccp", "memcp"), server, file.toString())).isEmpty();
        assertThat(output(program("memccat", "memcat"), server, "file")).isEqualToIgnoringNewLines(Files.readString(file));
        assertThat(output(program("memctouch", "memtouch"), server, "file")).isEmpty();
        assertThat(output(program("memcrm", "memrm"), server, "file")).isEmpty();
        assertThat(output(program("memcstat", "memstat"), server)).contains("curr_items: 0");
    }

    /// The tests of a client in another language, which want a server; those that want TLS are not for this one.
    @Test
    @Tag("long")
    void pymemcache() throws Exception {
        assumeTrue(Files.exists(PYMEMCACHE) && Files.exists(PYTEST),
                "python3-pymemcache or python3-pytest is not installed; bin/test does that");
        String output = output("/usr/bin/python3", "-m", "pytest", "-q", "-p", "no:cacheprovider", "-k", "not tls", PYMEMCACHE.toString(),
                "--server", "127.0.0.1", "--port", String.valueOf(port));
        assertThat(output).containsPattern("\\n[1-9][0-9]+ passed").doesNotContain("failed");
    }

    @Test
    @Tag("long")
    void saysWhatIsWrong_commandLine() throws Exception {
        for (Map.Entry<List<String>, String> wrong : Map.of(List.of("--port", "65536"), "must be from 0 to 65535", List.of("--nonsense"),
                "Unknown option: '--nonsense'", List.of("--node", "a", "--conf", "b"), "leave one out", List.of("--node"),
                "parameter for option '--node'").entrySet()) {
            Process process = kvs(wrong.getKey().toArray(String[]::new));
            assertThat(rest(process)).contains("kvs: ", wrong.getValue(), "Usage");
            assertThat(exitCode(process)).isEqualTo(2);
        }
        Process taken = kvs("--node", node, "--port", String.valueOf(port));
        assertThat(rest(taken)).contains("cannot listen at 127.0.0.1:" + port, "--port");
        assertThat(exitCode(taken)).isEqualTo(1);
        Process help = kvs("--help");
        assertThat(rest(help)).startsWith("Usage: kvs");
        assertThat(exitCode(help)).isZero();
    }

    private static String program(String... names) {
        String found = Stream.of(names).map(name -> Path.of("/usr/bin", name)).filter(Files::isExecutable).map(Path::toString).findFirst()
                .orElse("");
        assumeTrue(!found.isEmpty(), names[0] + " is not installed; bin/test installs libmemcached-tools");
        return found;
    }

    private String output(String... command) throws Exception {
        Process process = new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true).start();
        started.add(process);
        process.outputWriter().close();
        String output = rest(process);
        assertThat(exitCode(process)).as("%s said: %s", command[0], output).isZero();
        return output;
    }

    private static String rest(Process process) throws IOException {
        return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    private static int exitCode(Process process) throws InterruptedException {
        assertThat(process.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS)).as("it ends").isTrue();
        return process.exitValue();
    }
}
