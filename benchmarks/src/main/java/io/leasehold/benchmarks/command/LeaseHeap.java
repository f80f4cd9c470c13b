package io.leasehold.benchmarks.command;

import io.leasehold.benchmarks.subject.NodeServer;
import io.leasehold.benchmarks.worker.HoldLeases;
import io.leasehold.benchmarks.worker.Worker;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Protection;
import io.leasehold.testsupport.Jvm;
import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Measures how much of a node's Java heap a lease takes, with its window on the software fabric.
final class LeaseHeap {
    private static final int LEASES = 100_000;
    /// So many requests fill the node's buffers for the replies that it remembers.
    private static final int FIRST_LEASES = 40_000;
    private static final long NODE_MEGABYTES = 16;
    private static final long CLIENT_MEGABYTES = 512;
    private static final Pattern TOTAL = Pattern.compile("Total +\\d+ +(\\d+)");

    private LeaseHeap() {
    }

    static double bytesEach(RunOptions.Setup setup, Link link) throws Exception {
        try (NodeServer node = NodeServer.startForBlocks(setup.servers(), NODE_MEGABYTES);
                Worker holder = Worker.start("holder", setup.clients(), CLIENT_MEGABYTES, node.connector(link, Protection.BLOCK, 0))) {
            holder.perform(new HoldLeases(FIRST_LEASES));
            long before = liveBytes(node);
            int held = holder.perform(new HoldLeases(LEASES));
            return (double) (liveBytes(node) - before) / held;
        }
    }

    private static long liveBytes(NodeServer node) throws IOException {
        Process histogram = new ProcessBuilder(Jvm.tool("jcmd"), Long.toString(node.pid()), "GC.class_histogram").start();
        Matcher total = TOTAL.matcher(histogram.inputReader().readAllAsString());
        if (!total.find()) {
            throw new IOException("jcmd printed no histogram of the node's heap");
        }
        return Long.parseLong(total.group(1));
    }
}
