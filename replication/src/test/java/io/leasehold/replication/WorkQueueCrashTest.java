package io.leasehold.replication;

import static io.leasehold.replication.TestCluster.LONG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.primitives.Ints;
import io.leasehold.lease.CapacityException;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Job;
import io.leasehold.structures.Leasehold;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Jvm;
import io.leasehold.testsupport.Ports;
import io.leasehold.testsupport.Tier;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Work queues on node processes, while consumers and nodes are killed.
@Timeout(300)
final class WorkQueueCrashTest {
    private static final List<Integer> NODES = List.of(0, 1, 2);
    private static final int GROUP = 1;

    @TempDir
    Path root;
    private final String members = NODES.stream().map(_ -> "127.0.0.1:" + Ports.unused()).collect(Collectors.joining(","));
    private final Map<Integer, Process> nodes = new HashMap<>();
    private final List<Process> started = new ArrayList<>();

    /// Receives a job of each queue, says so, and waits to be killed.
    static final class Doomed {
        private Doomed() {
        }

        static void main(String[] arguments) throws Exception {
            Leasehold client = Leasehold.connect(arguments[0]);
            for (String name : List.of("plain", "replicated")) {
                System.out.println(client.workQueue(name, Codec.INT).open().receive(LONG).deliveries());
            }
            System.exit(System.in.read());
        }
    }

    private void start(List<Integer> numbers) throws IOException {
        for (int node : numbers) {
            started.add(Jvm.of("io.leasehold.lease.NodeMain").shortLived().options("--sun-misc-unsafe-memory-access=allow", "-Xmx192m")
                    .arguments(List.of("--memory", "128m", "--data", root.resolve("node-" + node), "--node", node, "--members", members,
                            "--until-stdin-closes")).start());
            nodes.put(node, started.getLast());
        }
        for (int node : numbers) {
            assertThat(nodes.get(node).inputReader().readLine()).startsWith("leasehold node");
        }
    }

    @AfterEach
    void killAll() {
        started.stream().map(Process::destroyForcibly).toList().forEach(process -> process.onExit().join());
    }

    @Test
    @Tag("long")
    void aJobThatKillsItsConsumersBecomesADeadLetter_andAFullNodeRefusesOnlyNewJobs() throws Exception {
        start(NODES);
        try (Leasehold client = Leasehold.connect(members)) {
            var queues = Stream.of(client.workQueue("replicated", Codec.INT).replicas(3), client.workQueue("plain", Codec.INT))
                    .map(builder -> builder.visibility(Duration.ofSeconds(1)).maxDeliveries(2).timeout(LONG).open()).toList();
            queues.forEach(queue -> queue.add(7));
            for (String delivery : List.of("1", "2")) {
                started.add(Jvm.of(Doomed.class).shortLived().arguments(members).start());
                assertThat(started.getLast().inputReader().lines().limit(2)).containsExactly(delivery, delivery);
                started.getLast().destroyForcibly().waitFor();
            }
            for (var queue : queues) {
                assertThat(queue.receiveDeadLetter(LONG).value()).isEqualTo(7);
                assertThat(queue.counts()).hasToString("0 ready, 0 delayed, 0 in flight, 1 dead");
            }
            // Some node gets a second queue, which has room only if the first has given its own back.
            for (int round = 0; round <= NODES.size(); round++) {
                var full = client.workQueue("full", Codec.INT).open();
                assertThatThrownBy(() -> IntStream.range(0, 1000).forEach(_ -> full.addAll(Collections.nCopies(1000, 1))))
                        .isInstanceOf(CapacityException.class).hasMessageContaining("-Xmx");
                assertThat(full.counts().total()).isBetween(200_000L, 280_000L);
                assertThat(full.receive(LONG).reject()).isTrue();
                assertThat(full.acknowledgeAll(full.receive(1000, LONG))).isEqualTo(1000);
                full.add(2);
                client.destroyWorkQueue("full");
            }
        }
    }

    /// Consumers acknowledge even jobs and release odd ones. The jobs are long enough to cause snapshots.
    @Test
    void eachJobIsAcknowledgedOrDeadExactlyOnce_throughFailOversAndARestart() throws Exception {
        start(NODES);
        AtomicInteger added = new AtomicInteger();
        AtomicBoolean isOver = new AtomicBoolean();
        Queue<Integer> acknowledged = new ConcurrentLinkedQueue<>();
        Set<List<Integer>> deliveries = ConcurrentHashMap.newKeySet();
        try (ExecutorService threads = Executors.newCachedThreadPool(); Leasehold client = Leasehold.connect(members)) {
            var queue = client.workQueue("work", Codec.BYTES).replicas(3).visibility(Duration.ofSeconds(2)).maxDeliveries(3).timeout(LONG)
                    .open();
            queue.add(new byte[0], Duration.ofDays(1));
            List<Future<Object>> consumers = Stream.generate(() -> threads.submit(() -> {
                while (!isOver.get()) {
                    for (Job<byte[]> job : queue.receive(2, Duration.ZERO)) {
                        int number = Ints.fromByteArray(job.value());
                        assertThat(deliveries.add(List.of(number, job.deliveries()))).isTrue();
                        if (number % 2 == 1) {
                            job.release(Duration.ofMillis(20));
                        } else if (job.acknowledge()) {
                            acknowledged.add(number);
                        }
                    }
                }
                return null;
            })).limit(8).toList();
            for (int round = Tier.of(1, 0); round < 3; round++) {
                queue.addAll(Stream.generate(() -> Arrays.copyOf(Ints.toByteArray(added.getAndIncrement()), 16 << 10))
                        .limit(Tier.of(100, 400)).toList());
                List<Integer> victims = round < 2 ? List.of(TestCluster.leader(client, GROUP)) : NODES;
                victims.forEach(node -> nodes.get(node).destroyForcibly().onExit().join());
                start(victims);
            }
            Await.until(LONG, "only the delayed job lives", () -> queue.counts().deadLetters() + 1 == queue.counts().total());
            isOver.set(true);
            for (Future<Object> consumer : consumers) {
                consumer.get();
            }
            List<Job<byte[]>> dead = queue.deadLetters().toList();
            assertThat(dead).allMatch(job -> job.deliveries() == 3);
            assertThat(Stream.concat(acknowledged.stream(), dead.stream().map(job -> Ints.fromByteArray(job.value()))).sorted().toList())
                    .isEqualTo(IntStream.range(0, added.get()).boxed().toList());
            assertThat(queue.counts().delayed()).isOne();
        }
    }
}
