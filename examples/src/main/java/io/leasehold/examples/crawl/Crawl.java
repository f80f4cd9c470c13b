package io.leasehold.examples.crawl;

import io.leasehold.examples.ChildProcess;
import io.leasehold.examples.DurableNodes;
import io.leasehold.examples.MemoryLink;
import io.leasehold.examples.cli.Arguments;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.SessionOptions;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteElection;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Workers crawl two imaginary sites with an election, a topic, a semaphore and a rate limiter. [CrawlWorker] is the part to copy.
@Command(name = "leasehold example crawl")
public final class Crawl {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    /// The nodes keep elections and semaphores in this Raft group.
    private static final int HOLDS_GROUP = 0;

    private final String conf = System.getProperty("leasehold.cluster.conf", "");
    @Option(names = "--node", paramLabel = "HOST:PORT,...", description = "runs one worker on these durable nodes, and kills nothing")
    private String nodes = "";
    @Option(names = "--name", paramLabel = "NAME", description = "names the worker; each needs a name of its own")
    private String name = "worker" + System.getProperty("leasehold.cluster.host", "-" + ProcessHandle.current().pid());
    @Option(names = "--run", paramLabel = "NAME", description = "begins the names of the structures, the same for all workers")
    private String run = System.getProperty("leasehold.cluster.run", "crawl");

    private Crawl() {
    }

    /// Exits with 0 if all pages are fetched and every limit has held, with 2 for wrong arguments, and otherwise with 1.
    public static void main(String[] arguments) throws IOException, InterruptedException {
        Crawl crawl = new Crawl();
        try {
            if (!Arguments.parse(crawl, List.of(arguments), System.out)) {
                return;
            }
            if (crawl.nodes.isEmpty() && crawl.conf.isEmpty()) {
                crawl.demonstrate();
            } else {
                crawl.work();
            }
        } catch (LeaseException | IllegalStateException | IllegalArgumentException e) {
            System.err.println("crawl: " + e.getMessage());
            System.exit(e instanceof IllegalArgumentException ? 2 : 1);
        }
    }

    private void work() throws InterruptedException {
        if (!nodes.isEmpty()) {
            try (Leasehold client = Leasehold.connect(nodes)) {
                work(client);
            }
            return;
        }
        try (MemoryLink link = MemoryLink.open("", conf, "", SessionOptions.defaults()); Leasehold client = Leasehold.on(link.session())) {
            work(client);
        }
    }

    private void work(Leasehold client) throws InterruptedException {
        int replicas = DurableNodes.replicasFor(client);
        System.out.println(name + " starts");
        Audit audit = Retry.call(() -> new Audit(client, run, replicas, InstantSource.system()));
        Retry.call(() -> new CrawlWorker(client, run, name, replicas, audit)).run();
        if (!audit.report()) {
            throw new IllegalStateException("a limit was broken, or a message was lost");
        }
        System.out.println("all " + CrawlWorker.PAGES + " pages are fetched, and every limit has held");
    }

    /// Starts three nodes and three workers, and kills the leaders of both after a quarter of the pages.
    private void demonstrate() throws IOException, InterruptedException {
        Map<String, ChildProcess> workers = new HashMap<>();
        try (DurableNodes cluster = new DurableNodes()) {
            String members = cluster.startThree();
            for (String worker : List.of("worker1", "worker2", "worker3")) {
                List<String> arguments = List.of("--node", members, "--name", worker, "--run", run);
                workers.put(worker, ChildProcess.start(worker, Crawl.class.getName(), arguments));
            }
            try (Leasehold client = Leasehold.connect(members)) {
                String leader = awaitProgress(client, workers);
                Objects.requireNonNull(workers.remove(leader)).kill();
                System.out.println("killed " + leader + " and " + cluster.killLeader(client.session(), HOLDS_GROUP).name());
            }
            for (ChildProcess worker : workers.values()) {
                worker.awaitEnd(TIMEOUT);
            }
        } finally {
            workers.values().forEach(ChildProcess::close);
        }
    }

    /// Returns the leading worker.
    private String awaitProgress(Leasehold client, Map<String, ChildProcess> workers) throws InterruptedException {
        int replicas = DurableNodes.replicasFor(client);
        Map<Integer, String> pages = Retry.call(() -> CrawlWorker.pages(client, run, replicas));
        RemoteElection<String> election = CrawlWorker.workers(client, run);
        while (workers.values().stream().allMatch(ChildProcess::isAlive)) {
            Optional<String> leader = Retry.call(election::leader);
            if (leader.isPresent() && Retry.call(pages::size) >= CrawlWorker.PAGES / 4) {
                return leader.get();
            }
            Thread.sleep(POLL_INTERVAL);
        }
        throw new IllegalStateException("a worker has ended before the kill");
    }
}
