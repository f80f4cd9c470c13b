package io.leasehold.trials.soak;

import io.leasehold.lease.CapacityException;
import io.leasehold.lease.LeaseConflictException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Leasehold;
import io.leasehold.trials.driver.TrialProcess;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/// A client process of the soak, which ends with its parent.
///
/// Its arguments are the node's address, the link, and whether it loses writes. It reads lines `THREAD VERB ARGUMENT...`, and writes
/// lines `THREAD RESPONSE`, [#READY] and [#OUTLIVED].
final class SoakClientMain {
    /// The client has opened its handles.
    static final String READY = "ready";
    /// The handles have gone on after a session ended.
    static final String OUTLIVED = "outlived";
    private static final Duration CONNECT_PAUSE = Duration.ofMillis(250);

    private final Operations operations;
    // Guarded by this.
    private Session session;

    private SoakClientMain(Leasehold client, boolean losesWrites) {
        operations = new Operations(client, losesWrites);
        session = client.session();
    }

    public static void main(String[] arguments) throws InterruptedException {
        TrialProcess.haltOnFailure();
        TrialProcess.muteWarnings();
        ExecutorService threads = Executors.newFixedThreadPool(Plan.THREADS);
        // It reads its input from the start, so that it notices the parent's end while it is still connecting.
        CompletableFuture<SoakClientMain> client = new CompletableFuture<>();
        Thread.ofPlatform().start(() -> TrialProcess.followParent(words -> threads.execute(() -> client.join().serve(words))));
        client.complete(start(arguments[0], Link.valueOf(arguments[1]), Boolean.parseBoolean(arguments[2])));
        System.out.println(READY);
    }

    /// A process that starts during an outage has no handles yet, and tries until it has them all.
    private static SoakClientMain start(String node, Link link, boolean losesWrites) throws InterruptedException {
        SessionOptions options = SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(link));
        Leasehold client = null;
        while (true) {
            try {
                client = client != null ? client : Leasehold.builder().nodes(node).options(options).connect();
                return new SoakClientMain(client, losesWrites);
            } catch (NodeUnavailableException | OutcomeUnknownException | CapacityException | LeaseConflictException _) {
                Thread.sleep(CONNECT_PAUSE);
            }
        }
    }

    private void serve(List<String> words) {
        long[] arguments = words.stream().skip(2).mapToLong(Long::parseLong).toArray();
        Verb verb = Verb.valueOf(words.get(1));
        Response response;
        try {
            response = Response.of(operations.run(Integer.parseInt(words.getFirst()), verb, arguments));
        } catch (RuntimeException | InterruptedException e) {
            response = Response.of(e);
        }
        if (verb == Verb.GET && response.isAcknowledged()) {
            noteSession();
        }
        System.out.println(words.getFirst() + " " + response.line());
    }

    /// It runs only after a long-lived handle has succeeded, so it finds the session that the handle has connected by itself.
    private synchronized void noteSession() {
        try {
            if (!session.isOpen()) {
                session = session.successor(Duration.ZERO);
                System.out.println(OUTLIVED);
            }
        } catch (NodeUnavailableException _) {
            // The session has ended since the operation, and the next one that succeeds counts it.
        }
    }
}
