package io.leasehold.benchmarks.command;

import com.google.common.base.Splitter;
import io.leasehold.benchmarks.process.Host;
import io.leasehold.benchmarks.process.Resources;
import io.leasehold.benchmarks.subject.NodeServer;
import io.leasehold.benchmarks.subject.YcsbBinding;
import io.leasehold.rdma.Link;
import io.leasehold.rig.Child;
import io.leasehold.testsupport.Jvm;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import site.ycsb.workloads.CoreWorkload;

/// Runs YCSB's own client against a node process, with the data integrity check on.
@Command(name = "ycsb", mixinStandardHelpOptions = true, showDefaultValues = true,
        description = "YCSB's core workloads through its own client; fails if a read returns wrong data")
public final class YcsbCommand implements Callable<Integer> {
    private static final int NODE_MEBIBYTES_MIN = 128;
    /// Twice a record of ten fields of 100 B with their names.
    private static final int RECORD_BYTES = 2560;
    private static final Pattern RETURNED = Pattern.compile("(?m)^\\[([A-Z-]+)], Return=(\\w+), (\\d+)$");

    /// The core workloads but E, which scans.
    enum Workload {
        A("readproportion=0.5 updateproportion=0.5 requestdistribution=zipfian"),
        B("readproportion=0.95 updateproportion=0.05 requestdistribution=zipfian"),
        C("readproportion=1 updateproportion=0 requestdistribution=zipfian"),
        D("readproportion=0.95 updateproportion=0 insertproportion=0.05 requestdistribution=latest"),
        F("readproportion=0.5 updateproportion=0 readmodifywriteproportion=0.5 requestdistribution=zipfian");

        private final String properties;

        Workload(String properties) {
            this.properties = properties;
        }
    }

    @Option(names = "--workloads", split = ",", paramLabel = "LETTER", description = "what to run after the load")
    private List<Workload> workloads = List.of(Workload.A, Workload.B, Workload.C, Workload.F, Workload.D);

    @Option(names = "--link", paramLabel = "LINK", description = "SHARED_MEMORY or TCP")
    private Link link = Link.TCP;

    @Option(names = "--records", paramLabel = "N", description = "how many records are loaded")
    private int records = 100_000;

    @Option(names = "--operations", paramLabel = "N", description = "how many operations each workload has")
    private int operations = 200_000;

    @Option(names = "--threads", paramLabel = "N", description = "the client's threads")
    private int threads = 16;

    @Override
    public Integer call() throws IOException {
        if (records < 1 || operations < 1 || threads < 1 || link == Link.LOCAL) {
            System.err.println("leasehold bench: counts must be at least 1, and the link SHARED_MEMORY or TCP");
            return CommandLine.ExitCode.USAGE;
        }
        System.out.println("leasehold bench ycsb");
        System.out.println(RunOptions.describeMachine() + "; provider soft, " + link + ", " + threads + " threads");
        try (Resources resources = new Resources()) {
            Host host = resources.add(Host.create());
            long mebibytes = NODE_MEBIBYTES_MIN + (((records + operations / 10L) * RECORD_BYTES) >> 20);
            String node = resources.add(NodeServer.start(host, mebibytes)).address();
            run(resources, host, node, "load", "-load", "", records);
            for (Workload workload : workloads) {
                run(resources, host, node, "workload " + workload, "-t", workload.properties, operations);
            }
        }
        return CommandLine.ExitCode.OK;
    }

    private void run(Resources resources, Host host, String node, String name, String phase, String more, int count) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(phase, "-db", YcsbBinding.class.getName(), "-threads", Integer.toString(threads)));
        Splitter.on(' ').omitEmptyStrings().split("workload=" + CoreWorkload.class.getName() + " dataintegrity=true recordcount=" + records
                + " operationcount=" + operations + " leasehold.nodes=" + node + " leasehold.link=" + link + " " + more)
                .forEach(property -> arguments.addAll(List.of("-p", property)));
        Child client = resources.add(host.start("ycsb", Jvm.of(site.ycsb.Client.class).arguments(arguments).command()));
        String output = new String(client.process().getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        output.lines().filter(line -> line.contains("Throughput") || line.contains("Return=") || line.contains("99thPercentile"))
                .filter(line -> !line.startsWith("[CLEANUP]")).forEach(line -> System.out.println(name + ": " + line));
        // YCSB ends with status 0 whatever has failed.
        List<MatchResult> returned = RETURNED.matcher(output).results().toList();
        long done = returned.stream().filter(line -> !line.group(1).equals("VERIFY"))
                .mapToLong(line -> Long.parseLong(line.group(3))).sum();
        if (done < count || returned.stream().anyMatch(line -> !line.group(2).equals("OK"))) {
            throw new IOException(name + " has operations that failed or did not run; " + client.describe());
        }
    }
}
