package io.leasehold.trials.soak;

import com.google.common.base.Splitter;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.LeaseConflictException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Leasehold;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.logging.Level;
import java.util.logging.Logger;

/// A client process of the soak, which ends with its parent.
///
/// Its arguments are the node's address, the link, and whether it loses writes. It reads lines `THREAD VERB ARGUMENT...`, and writes
/// lines `THREAD RESPONSE`, [#READY] and [#OUTLIVED].
final class SoakClientMain {
    /// The client has opened its handles.
    static final String READY = "ready";
    /// The handles have gone on after a session ended.
    static final String OUTLIVED = "outlived";
    private static final int CRASHED = 3;
    private static final Duration CONNECT_PAUSE = Duration.ofMillis(250);
    /// The library warns of every session that ends, which is routine here.
    private static final Logger WARNINGS = Logger.getLogger("io.leasehold");

    private final Operations operations;
    // Guarded by this.
    private Session session;

    private SoakClientMain(Leasehold client, boolean losesWrites) {
        operations = new Operations(client, losesWrites);
        session = client.session();
    }

    public static void main(String[] arguments) throws IOException, InterruptedException {
        Thread.setDefaultUncaughtExceptionHandler((_, failure) -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(CRASHED);
        });
        WARNINGS.setLevel(Level.SEVERE);
        // A client that is still connecting does not read its input, and so would not notice its end.
        Thread.ofVirtual().start(() -> {
            ProcessHandle.current().parent().ifPresent(parent -> parent.onExit().join());
            Runtime.getRuntime().halt(0);
        });
        SoakClientMain client = start(arguments[0], Link.valueOf(arguments[1]), Boolean.parseBoolean(arguments[2]));
        System.out.println(READY);
        ExecutorService threads = Executors.newFixedThreadPool(Plan.THREADS);
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            List<String> words = Splitter.on(' ').splitToList(line);
            threads.execute(() -> client.serve(words));
        }
        Runtime.getRuntime().halt(0);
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
