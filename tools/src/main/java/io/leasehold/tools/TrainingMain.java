package io.leasehold.tools;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Preconditions;
import io.leasehold.lease.DurableNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.rdma.DeviceOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The run from which the archive's launcher makes an AOT cache. It uses only nodes of its own, on free ports of the loopback address.
final class TrainingMain {
    private static final List<String> USUAL = List.of("put m k v", "get m k", "get --json m k", "scan m", "remove m k", "push q v", "pop q",
            "add c", "put --replicas 1 r k v", "get r k", "ls", "info m", "status", "destroy m");
    private static final String LOOPBACK = "127.0.0.1";
    private static final int MEMBERS = 3;
    private static final List<String> PLAIN = List.of("put m k v", "get m k", "get m missing");
    private static final int MEMBER_MEBIBYTES = 96;
    /// The client prints this line when the first member is to crash.
    private static final String CRASH = "crash now";

    private TrainingMain() {
    }

    /// Starts a node, and runs the usual commands there. The arguments are the side that runs in this process, `node` or `commands`, and
    /// an empty directory. The other side is a child process, since a JVM loads all classes of its cache.
    static void main(String[] arguments) throws IOException, InterruptedException {
        switch (arguments[0]) {
            case "node" -> trainNode(Path.of(arguments[1]));
            case "commands" -> trainCommands(arguments[1]);
            default -> {
                runCommands(arguments[1].split(",", -1)[0]);
                TrainingLoad.run(arguments[1], () -> System.out.println(CRASH));
            }
        }
        System.exit(0);
    }

    /// Three members share this JVM, so that it records the profiles of a leader and of a follower. The first begins as a process of its
    /// own, and crashes while it leads. This JVM thus also sees a fail-over, and a restart from a snapshot and a log.
    private static void trainNode(Path data) throws IOException {
        List<Integer> ports = freePorts();
        List<String> members = ports.stream().map(port -> LOOPBACK + ":" + port).toList();
        IntFunction<DurableNode> start = node -> DurableNode.start(NodeOptions.ofMemory((long) MEMBER_MEBIBYTES << 20).withNode(node)
                .withDevice(DeviceOptions.soft().withAddress(LOOPBACK, ports.get(node))), data.resolve(String.valueOf(node)), members);
        String[] firstMember = {"node", "--memory", MEMBER_MEBIBYTES + "m", "--data", data.resolve("0").toString(), "--node", "0",
            "--members", String.join(",", members), "--until-stdin-closes"};
        Process first = child(LeaseholdMain.class, firstMember);
        List<DurableNode> others = IntStream.range(1, MEMBERS).mapToObj(start).toList();
        Process client = child(TrainingMain.class, "client", String.join(",", members));
        boolean isCrashDue = client.inputReader(UTF_8).lines().anyMatch(CRASH::equals);
        first.destroyForcibly().onExit().join();
        Preconditions.checkState(isCrashDue, "the client has failed");
        // It restarts as the launcher starts a node, and stops when this JVM exits.
        Thread.ofPlatform().daemon().start(() -> launch(Arrays.copyOf(firstMember, firstMember.length - 1)));
        Preconditions.checkState(client.onExit().join().exitValue() == 0, "the client has failed");
        others.forEach(DurableNode::close);
    }

    private static void launch(String[] arguments) {
        try {
            LeaseholdMain.main(arguments);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("the first member has not restarted", e);
        }
    }

    private static List<Integer> freePorts() throws IOException {
        InetAddress host = InetAddress.ofLiteral(LOOPBACK);
        try (ServerSocket first = new ServerSocket(0, 1, host); ServerSocket second = new ServerSocket(0, 1, host);
                ServerSocket third = new ServerSocket(0, 1, host)) {
            return List.of(first.getLocalPort(), second.getLocalPort(), third.getLocalPort());
        }
    }

    private static void trainCommands(String data) throws IOException, InterruptedException {
        Process node = child(LeaseholdMain.class, "node", "--memory", "64m", "--data", data, "--until-stdin-closes");
        try {
            runCommands(node.inputReader(UTF_8).lines().filter(line -> line.startsWith("leasehold node 0 at ")).findFirst().orElseThrow()
                    .replaceFirst(".*? at soft:([^/]+)/.*", "$1"));
        } finally {
            node.destroy();
            node.onExit().join();
        }
    }

    /// A command that fails may have taken effect, so that its repetition or a later one fails too. Only the first has to succeed.
    private static void runCommands(String address) throws InterruptedException {
        for (String command : USUAL) {
            String[] words = (command + " --timeout 60 --node " + address).split(" ", -1);
            if (command.equals(USUAL.getFirst())) {
                TrainingLoad.insist(() -> Preconditions.checkState(LeaseholdMain.execute(words) == 0, "'%s' has failed", command));
            } else if (LeaseholdMain.execute(words) != 0) {
                int _ = LeaseholdMain.execute(words);
            }
        }
        // These cannot have a longer timeout, so they may fail on a busy machine. The cache is still worth having.
        for (String command : PLAIN) {
            int _ = LeaseholdMain.execute((command + " --node " + address).split(" ", -1));
        }
    }

    private static Process child(Class<?> main, String... arguments) throws IOException {
        Stream<String> java = Stream.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-XX:TieredStopAtLevel=1",
                "-Xmx192m", "--enable-native-access=ALL-UNNAMED", "-cp", System.getProperty("java.class.path"), main.getName());
        return new ProcessBuilder(Stream.concat(java, Stream.of(arguments)).toList()).redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }
}
