package io.leasehold.lease;

import io.leasehold.lease.contract.LeaseCluster;
import io.leasehold.rdma.AccessFlag;
import io.leasehold.rdma.CompletionQueue;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.MemoryRegion;
import io.leasehold.rdma.MemoryWindow;
import io.leasehold.rdma.MemoryWindowType;
import io.leasehold.rdma.PostStatus;
import io.leasehold.rdma.ProtectionDomain;
import io.leasehold.rdma.QueuePair;
import io.leasehold.rdma.QueuePairOptions;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.rdma.RemoteKey;
import io.leasehold.rdma.SendBatch;
import io.leasehold.rdma.WorkCompletion;
import io.leasehold.testsupport.rounds.Cell;
import io.leasehold.testsupport.rounds.Metric;
import io.leasehold.testsupport.rounds.Results;
import io.leasehold.testsupport.rounds.Rounds;
import io.leasehold.testsupport.rounds.Trial;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/// Measures what it takes to acquire a lease and to relinquish it, on memory windows and on memory regions, and what the device
/// has of it: a bind and its invalidation, or a registration and its end. In short interleaved rounds, so that both have the same
/// machine; client and nodes are in one process. A program to be run by hand, no test.
///
/// `GrantSpeed soft|verbs [leases a round, a multiple of 64] [rounds] [--check]`
final class GrantSpeed {
    private static final long MEMORY_BYTES = 32 << 20;
    private static final long[] LENGTHS = {64, 64 << 10, 1 << 20, 16 << 20};
    private static final int[] BATCHES = {1, 16, 64};
    private static final int BATCH_MAX = 64;
    private static final int BATCH_GAIN_MIN = 20;

    /// A node, a session with it, and memory to lease.
    private record Candidate(MemoryNode node, Session session, RemoteAddress memory) implements AutoCloseable {
        static Candidate of(NodeOptions options) {
            MemoryNode node = MemoryNode.start(options);
            Session session = Session.connect(node.address(), SessionOptions.defaults().withDevice(options.device()));
            return new Candidate(node, session, session.allocate(LENGTHS[LENGTHS.length - 1]));
        }

        /// How long one of `leases` took, acquired and relinquished `batch` at a time.
        double micros(long lengthBytes, int leases, int batch) {
            LeaseRequest request = LeaseRequest.of(memory, lengthBytes, Set.of(AccessRight.READ), LeaseMode.SHARED,
                    LeaseCluster.FOR_EVER.dividedBy(60));
            List<LeaseRequest> requests = IntStream.range(0, batch).mapToObj(_ -> request).toList();
            long start = System.nanoTime();
            for (int done = 0; done < leases; done += batch) {
                session.relinquishAll(session.acquireAll(requests));
            }
            return (System.nanoTime() - start) / 1e3 / leases;
        }

        @Override
        public void close() {
            session.close();
            node.close();
        }
    }

    /// A device alone, with two queue pairs that are connected to each other.
    private static final class Bare implements AutoCloseable {
        private final RdmaDevice device;
        private final Arena arena = Arena.ofShared();
        private final MemorySegment memory = arena.allocate(MEMORY_BYTES, 4096);
        private final ProtectionDomain domain;
        private final CompletionQueue completions;
        private final MemoryRegion all;
        private final QueuePair near;
        private final QueuePair far;
        private final List<MemoryWindow> windows;
        private final int[] keys = new int[BATCH_MAX];
        private final WorkCompletion completion = new WorkCompletion();

        Bare(DeviceOptions options) {
            device = RdmaDevice.open(options);
            domain = device.allocateProtectionDomain();
            completions = device.createCompletionQueue(4 * BATCH_MAX);
            all = domain.register(memory, EnumSet.of(AccessFlag.LOCAL_WRITE, AccessFlag.MW_BIND));
            QueuePairOptions pair = QueuePairOptions.of(completions, completions).withDepth(2 * BATCH_MAX, 1);
            near = domain.createQueuePair(pair);
            far = domain.createQueuePair(pair);
            near.toInit();
            far.toInit();
            near.toReadyToReceive(far.address());
            far.toReadyToReceive(near.address());
            near.toReadyToSend(Duration.ofSeconds(10));
            far.toReadyToSend(Duration.ofSeconds(10));
            windows = IntStream.range(0, BATCH_MAX).mapToObj(_ -> domain.allocateMemoryWindow(MemoryWindowType.TYPE_2B)).toList();
            for (int i = 0; i < BATCH_MAX; i++) {
                keys[i] = windows.get(i).remoteKey();
            }
        }

        double windowMicros(long lengthBytes, int leases, int batch) {
            SendBatch requests = near.newSendBatch();
            long start = System.nanoTime();
            for (int done = 0; done < leases; done += batch) {
                for (int i = 0; i < batch; i++) {
                    keys[i] = new RemoteKey(keys[i]).next().value();
                    requests.bindMemoryWindow(i, windows.get(i), keys[i], all, all.address(), lengthBytes,
                            AccessFlag.REMOTE_READ.bit());
                    if (i < batch - 1) {
                        requests.unsignalled();
                    }
                }
                finish(requests);
                for (int i = 0; i < batch; i++) {
                    requests.localInvalidate(i, keys[i]);
                    if (i < batch - 1) {
                        requests.unsignalled();
                    }
                }
                finish(requests);
            }
            return (System.nanoTime() - start) / 1e3 / leases;
        }

        /// Moves windows to other ranges with one doorbell: those of type 1 by a bind, those of type 2B by an invalidation and a bind.
        double moveMicros(MemoryWindowType type, long lengthBytes, int leases, int batch) {
            List<MemoryWindow> moved = IntStream.range(0, batch).mapToObj(_ -> domain.allocateMemoryWindow(type)).toList();
            SendBatch requests = near.newSendBatch();
            long start = 0;
            for (int done = -batch; done < leases; done += batch) {
                for (int i = 0; i < batch; i++) {
                    int key = moved.get(i).remoteKey();
                    if (type == MemoryWindowType.TYPE_2B && done >= 0) {
                        requests.localInvalidate(i, key).unsignalled();
                    }
                    requests.bindMemoryWindow(i, moved.get(i), new RemoteKey(key).next().value(), all, all.address(), lengthBytes,
                            AccessFlag.REMOTE_READ.bit());
                    if (i < batch - 1) {
                        requests.unsignalled();
                    }
                }
                finish(requests);
                start = done < 0 ? System.nanoTime() : start;
            }
            double micros = (System.nanoTime() - start) / 1e3 / leases;
            moved.forEach(MemoryWindow::close);
            return micros;
        }

        private void finish(SendBatch requests) {
            if (requests.post() != PostStatus.POSTED) {
                throw new IllegalStateException("a chain was not posted");
            }
            while (!completions.poll(completion)) {
                Thread.onSpinWait();
            }
            if (!completion.succeeded()) {
                throw new IllegalStateException("a chain ended with " + completion);
            }
        }

        double regionMicros(long lengthBytes, int leases, int batch) {
            MemorySegment range = memory.asSlice(0, lengthBytes);
            List<MemoryRegion> regions = new ArrayList<>(batch);
            long start = System.nanoTime();
            for (int done = 0; done < leases; done += batch) {
                for (int i = 0; i < batch; i++) {
                    regions.add(domain.register(range, EnumSet.of(AccessFlag.LOCAL_WRITE, AccessFlag.REMOTE_READ)));
                }
                regions.forEach(MemoryRegion::close);
                regions.clear();
            }
            return (System.nanoTime() - start) / 1e3 / leases;
        }

        @Override
        public void close() {
            windows.forEach(MemoryWindow::close);
            near.close();
            far.close();
            all.close();
            completions.close();
            domain.close();
            device.close();
            arena.close();
        }
    }

    /// What takes so many microseconds a lease.
    @FunctionalInterface
    private interface Measured {
        double micros(long lengthBytes, int leases, int batch);
    }

    private GrantSpeed() {
    }

    /// Measures.
    public static void main(String[] arguments) throws Exception {
        boolean verbs = arguments.length > 0 && arguments[0].equals("verbs");
        int leases = arguments.length > 1 ? Integer.parseInt(arguments[1]) : 256;
        int rounds = arguments.length > 2 ? Integer.parseInt(arguments[2]) : 15;
        boolean fallsShort = false;
        NodeOptions usual = NodeOptions.ofMemory(MEMORY_BYTES);
        NodeOptions options = verbs ? usual.withDevice(DeviceOptions.verbs()) : usual;
        try (Candidate windows = Candidate.of(options);
                Candidate regions = Candidate.of(options.withRegionsOnly());
                Bare bare = new Bare(options.device())) {
            System.out.printf("leases rest on %s and on %s; us for each%n", windows.node.backing(), regions.node.backing());
            System.out.printf("%-8s %-8s %10s %10s %10s %10s %s%n", "length", "together", "bind", "register", "lease on", "lease on",
                    "register beside");
            System.out.printf("%-8s %-8s %10s %10s %10s %10s %s%n", "", "", "", "", "a window", "a region", "lease on a window");
            List<Measured> candidates = List.of(bare::windowMicros, bare::regionMicros, windows::micros, regions::micros);
            // What runs first is compiled meanwhile.
            for (int batch : BATCHES) {
                measure(candidates, LENGTHS[0], batch, leases, rounds / 2);
            }
            for (long lengthBytes : LENGTHS) {
                for (int batch : BATCHES) {
                    double[] micros = measure(candidates, lengthBytes, batch, leases, rounds);
                    System.out.printf("%-8d %-8d %10.1f %10.1f %10.1f %10.1f %10.2f%n", lengthBytes, batch, micros[0], micros[1],
                            micros[2], micros[3], micros[1] / micros[2]);
                    fallsShort |= batch == BATCH_MAX && micros[1] / micros[2] < BATCH_GAIN_MIN;
                }
            }
            List<Measured> moves = List.of((bytes, count, batch) -> bare.moveMicros(MemoryWindowType.TYPE_2B, bytes, count, batch),
                    (bytes, count, batch) -> bare.moveMicros(MemoryWindowType.TYPE_1, bytes, count, batch), windows::micros);
            for (int batch : BATCHES) {
                double[] micros = measure(moves, LENGTHS[0], batch, leases, rounds);
                System.out.printf("%d together: invalidate and bind %.1f, hand over type 1 %.1f, lease on a window %.1f%n", batch,
                        micros[0], micros[1], micros[2]);
            }
        }
        if (List.of(arguments).contains("--check") && fallsShort) {
            System.out.println("a lease in a full batch is not " + BATCH_GAIN_MIN + " times as fast as a registration");
            System.exit(1);
        }
    }

    /// The medians of as many rounds, in each of which all have their turn.
    private static double[] measure(List<Measured> candidates, long lengthBytes, int batch, int leases, int rounds) throws Exception {
        Cell cell = Cell.of("grants", lengthBytes + " B", batch + " together");
        List<Trial> trials = IntStream.range(0, candidates.size()).mapToObj(i -> new Trial("candidate " + i, cell,
                (_, sink) -> sink.add(Metric.MICROS, candidates.get(i).micros(lengthBytes, leases, batch)))).toList();
        Results results = Rounds.inTurns(trials, 1, Math.max(1, rounds), Duration.ZERO, new Results());
        return trials.stream().mapToDouble(trial -> results.median(trial.subject(), cell, Metric.MICROS)).toArray();
    }
}
