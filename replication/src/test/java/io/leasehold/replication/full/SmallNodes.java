package io.leasehold.replication.full;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.NodeMain;
import io.leasehold.lease.SessionOptions;
import io.leasehold.lease.internal.ledger.Purpose;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Leasehold;
import io.leasehold.testsupport.Jvm;
import io.leasehold.testsupport.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Durable nodes with small Java heaps, each in a process of its own.
final class SmallNodes implements AutoCloseable {
    private static final String LEFT_OUT = "leftOut";
    /// A member also has sessions of its own.
    private static final int SESSIONS = 4;

    private final Path root;
    private final String memory;
    private final List<String> options;
    private final List<String> addresses;
    private final List<Process> processes = new ArrayList<>();
    private final List<Long> announcedBytes = new ArrayList<>();
    private List<String> launcher = List.of();

    /// A node that neither refuses nor evicts for one purpose.
    static final class Main {
        private Main() {
        }

        static void main(String[] arguments) throws ReflectiveOperationException {
            if (System.getProperty(LEFT_OUT) != null) {
                Field kind = Purpose.class.getDeclaredField("kind");
                kind.setAccessible(true);
                kind.set(Purpose.valueOf(System.getProperty(LEFT_OUT)), kind.get(Purpose.LOGS));
            }
            NodeMain.main(arguments);
        }
    }

    static String leavingOut(Purpose purpose) {
        return "-D" + LEFT_OUT + "=" + purpose;
    }

    SmallNodes(Path root, int count, String memory, List<String> options) {
        this.root = root;
        this.memory = memory;
        this.options = options;
        addresses = Stream.generate(() -> "127.0.0.1:" + Ports.unused()).limit(count).toList();
    }

    void limitDescriptors(int count) {
        launcher = List.of("sh", "-c", "ulimit -n " + count + " && exec \"$@\"", "sh");
    }

    /// Kills those that run.
    void start() throws IOException {
        close();
        for (int node = 0; node < addresses.size(); node++) {
            List<String> command = new ArrayList<>(launcher);
            command.addAll(Jvm.of(Main.class).options("--sun-misc-unsafe-memory-access=allow", "-XX:+ExitOnOutOfMemoryError")
                    .options(options).arguments(List.of("--memory", memory, "--data", root.resolve("node-" + node), "--node", node,
                            "--members", String.join(",", addresses), "--until-stdin-closes")).command());
            processes.add(new ProcessBuilder(command)
                    .redirectError(ProcessBuilder.Redirect.appendTo(root.resolve("log").toFile())).start());
        }
        for (Process process : processes) {
            assertThat(process.inputReader().readLine()).as(this::log).startsWith("leasehold node");
            Matcher size = Pattern.compile("needs up to (\\d+) MiB .* and (\\d+) MiB for each").matcher(process.inputReader().readLine());
            assertThat(size.find()).isTrue();
            announcedBytes.add((Long.parseLong(size.group(1)) + SESSIONS * Long.parseLong(size.group(2))) << 20);
        }
    }

    Leasehold connect(String principal) {
        return Leasehold.builder().nodes(String.join(",", addresses))
                .options(SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(Link.TCP))).principal(principal).connect();
    }

    String log() {
        try {
            return Files.readString(root.resolve("log"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void assertAliveWithinTheirSize() throws IOException {
        for (int node = 0; node < processes.size(); node++) {
            assertThat(processes.get(node).isAlive()).as(this::log).isTrue();
            String peak = Files.readAllLines(Path.of("/proc/" + processes.get(node).pid() + "/status")).stream()
                    .filter(line -> line.startsWith("VmHWM")).findAny().orElseThrow();
            assertThat(Long.parseLong(peak.replaceAll("\\D", "")) << 10).as("the peak of the process").isLessThan(announcedBytes.get(node));
        }
    }

    /// Completes with the exit status of the first that ends.
    CompletableFuture<Integer> whenOneEnds() {
        return CompletableFuture.anyOf(processes.stream().map(Process::onExit).toArray(CompletableFuture<?>[]::new))
                .thenApply(process -> ((Process) process).exitValue());
    }

    @Override
    public void close() {
        processes.stream().map(Process::destroyForcibly).toList().forEach(process -> process.onExit().join());
        processes.clear();
        announcedBytes.clear();
    }
}
