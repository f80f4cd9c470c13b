package io.leasehold.checks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.Link;
import io.leasehold.structures.AccessPath;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.MapBuilder;
import io.leasehold.structures.RemoteAtomicLong;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.RemoteQueue;
import io.leasehold.testkit.Await;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Uses what 0.5.0 added to the protocols of a volatile node: complete calls, mapped reads, locks that the node takes, and introductions.
///
/// This class also runs on 0.5.0, so it may use only its API.
final class CallingClient implements AutoCloseable {
    enum Step { WRITE_ROUND, READ, LOCK, FIND_LOCKED, UNLOCK, NAME, FIND_NAMED }

    private static final Duration TIMEOUT = DurableData.TIMEOUT;
    /// More than a call of 0.4.0 takes.
    private static final int LONG_CHARS = 20_000;
    private static final int KEYS = 300;

    private final Leasehold client;
    /// A client that allows only TCP maps nothing.
    private final Leasehold neighbour;
    /// It stays open, so that it must notice what another client replaces.
    private RemoteHashMap<Integer, String> mapped;

    CallingClient(Link link, List<EndpointAddress> nodes) {
        client = connect(link, nodes);
        neighbour = connect(Link.SHARED_MEMORY, nodes);
    }

    /// If a busy node is silent for a quarter of the request timeout, a client drops its stream, and `open` falls back to leases.
    private static Leasehold connect(Link link, List<EndpointAddress> nodes) {
        SessionOptions patient = SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(link)).withTimeouts(TIMEOUT, TIMEOUT);
        return Leasehold.builder().nodes(DurableClient.list(nodes)).options(patient).connect();
    }

    /// Takes a link and the addresses of the nodes. Runs the step that each line of the standard input names, and then prints the line.
    public static void main(String[] words) throws IOException {
        try (var client = new CallingClient(Link.valueOf(words[0]), Stream.of(words).skip(1).map(EndpointAddress::parse).toList())) {
            var in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                client.run(Step.valueOf(line));
                System.out.println(line);
            }
        }
    }

    void run(Step step) {
        switch (step) {
            case WRITE_ROUND -> writeRound();
            case READ -> {
                long round = rounds().get();
                assertThat(round).isPositive();
                readByCalls(round);
                readMapped(round);
            }
            case LOCK -> assertThat(client.lock("lock").tryLock()).isTrue();
            case FIND_LOCKED -> assertThat(client.lock("lock").tryLock()).isFalse();
            case UNLOCK -> client.lock("lock").unlock();
            case NAME -> client.counter("named").timeout(TIMEOUT).open().set(7);
            case FIND_NAMED -> assertThat(client.counter("named").timeout(TIMEOUT).mustExist().open().get()).isEqualTo(7);
        }
    }

    private RemoteAtomicLong rounds() {
        return client.counter("rounds").timeout(TIMEOUT).open();
    }

    private static MapBuilder<Integer, String> mapOf(Leasehold client) {
        return client.map("map", Codec.INT, Codec.UTF_8).timeout(TIMEOUT);
    }

    private RemoteQueue<String> queue() {
        return client.queue("queue", Codec.UTF_8).timeout(TIMEOUT).open();
    }

    private static Map<Integer, String> entriesOf(long round) {
        return IntStream.range(0, KEYS).boxed()
                .collect(Collectors.toMap(key -> key, key -> round + "v".repeat(key == 0 ? LONG_CHARS : key)));
    }

    private static List<String> elementsOf(long round) {
        return List.of("first " + round, "removed", "e".repeat(LONG_CHARS));
    }

    private void writeRound() {
        RemoteAtomicLong rounds = rounds();
        long round = rounds.addAndGet(2) - 1;
        assertThat(rounds.compareAndSet(round + 1, round)).isTrue();
        mapOf(client).open().putAll(entriesOf(round));
        queue().addAll(elementsOf(round));
    }

    private void readByCalls(long round) {
        RemoteHashMap<Integer, String> called = mapOf(client).path(AccessPath.CALLS).open();
        assertThat(called.size()).isEqualTo(KEYS);
        assertThat(called.scan().collect(Collectors.toMap(RemoteHashMap.Scanned::key, RemoteHashMap.Scanned::value)))
                .isEqualTo(entriesOf(round));
        RemoteQueue<String> queue = queue();
        List<String> elements = elementsOf(round);
        assertThat(List.copyOf(queue)).isEqualTo(elements);
        assertThat(queue.peek()).isEqualTo(elements.getFirst());
        assertThat(queue.remove("removed")).isTrue();
        List<String> drained = new ArrayList<>();
        queue.drainTo(drained);
        assertThat(drained).containsExactly(elements.getFirst(), elements.getLast());
    }

    private void readMapped(long round) {
        if (mapped == null) {
            mapped = mapOf(neighbour).open();
        }
        Map<Integer, String> entries = entriesOf(round);
        // Other requests may pass meanwhile, and a handle calls until it has mapped a new chunk.
        Await.until(TIMEOUT, "all reads go without a request", () -> {
            long before = neighbour.session().roundTrips();
            entries.forEach((key, value) -> assertThat(mapped.get(key)).isEqualTo(value));
            return neighbour.session().roundTrips() == before;
        });
        assertThat(new HashMap<>(mapped)).isEqualTo(entries);
    }

    @Override
    public void close() {
        neighbour.close();
        client.close();
    }
}
