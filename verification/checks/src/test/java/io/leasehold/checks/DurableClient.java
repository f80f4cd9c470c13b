package io.leasehold.checks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.Members;
import io.leasehold.structures.RemoteArena;
import io.leasehold.structures.RemoteQueue;
import io.leasehold.testkit.Await;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A client of durable nodes, with a replica of the [DurableData] on each of them.
///
/// This class and those that it uses also run on 0.2.0, so they may use only its API.
final class DurableClient implements AutoCloseable {
    enum Step { WRITE_ROUND, READ, OUTGROW_LOGS, CLAIM, STORE_ARENA, READ_ARENA, LOCK, FIND_LOCKED, UNLOCK, LIST }

    private static final int ARENA_WORDS = 1500;

    private final Leasehold client;
    private final int replicas;
    private final DurableData data;

    DurableClient(Link link, List<EndpointAddress> nodes) {
        client = connect(link, nodes);
        replicas = nodes.size();
        awaitInSync();
        data = new DurableData(client, replicas);
    }

    static Leasehold connect(Link link, List<EndpointAddress> nodes) {
        return Leasehold.builder().nodes(list(nodes)).options(SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(link)))
                .connect();
    }

    /// Without its incarnation, an address also names the node after a restart.
    static String list(List<EndpointAddress> nodes) {
        return nodes.stream().map(node -> node.host() + ":" + node.port()).collect(Collectors.joining(","));
    }

    /// Takes a link and the addresses of the nodes. Runs the step that each line of the standard input names, and then prints the line.
    public static void main(String[] words) throws IOException, InterruptedException {
        try (var client = new DurableClient(Link.valueOf(words[0]), Stream.of(words).skip(1).map(EndpointAddress::parse).toList())) {
            var in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                client.run(Step.valueOf(line));
                System.out.println(line);
            }
        }
    }

    DurableData data() {
        return data;
    }

    List<Members.Member> members() {
        return members(client);
    }

    /// Returns none while the cluster forms.
    static List<Members.Member> members(Leasehold client) {
        try {
            return client.members().list();
        } catch (NodeUnavailableException _) {
            return List.of();
        }
    }

    void awaitInSync() {
        awaitInSync(client, replicas);
    }

    /// Waits as an operator does between two restarts.
    static void awaitInSync(Leasehold client, int replicas) {
        Await.until(DurableData.TIMEOUT, "all members respond, and none lags", () -> members(client).stream()
                .filter(member -> member.state() == Members.State.ACTIVE && member.isResponding() && !member.replicas().isEmpty())
                .filter(member -> member.replicas().stream().allMatch(replica -> replica.leader() >= 0 && replica.lag() == 0))
                .count() == replicas);
    }

    void run(Step step) throws InterruptedException {
        switch (step) {
            case WRITE_ROUND -> data.writeRound();
            case READ -> {
                data.assertStructuresHold(data.rounds());
                data.assertObjectHolds(data.rounds());
            }
            case OUTGROW_LOGS -> data.outgrowLogs();
            case CLAIM -> {
                RemoteQueue<String> claims = claims(client, replicas);
                claims.add("claimed");
                assertThat(claims.receive(DurableData.TIMEOUT)).isNotNull();
            }
            case STORE_ARENA -> storeArena();
            case READ_ARENA -> assertArenaHolds(client);
            case LIST -> assertThat(client.list()).isNotEmpty();
            case LOCK -> client.lock("lock").lock();
            case FIND_LOCKED -> assertThat(client.lock("lock").tryLock()).isFalse();
            case UNLOCK -> client.lock("lock").unlock();
        }
    }

    /// Opens a queue whose elements were received and never acknowledged.
    static RemoteQueue<String> claims(Leasehold client, int replicas) {
        return client.queue("claims", Codec.UTF_8).acknowledged(Duration.ofSeconds(30)).timeout(DurableData.TIMEOUT).replicas(replicas)
                .open();
    }

    private void storeArena() {
        try (RemoteArena arena = client.arena().named("arena").open()) {
            arena.setRoot(arena.calloc(ARENA_WORDS, Long.BYTES));
            for (long word = 0; word < ARENA_WORDS; word += 100) {
                arena.putLong(arena.root() + word * Long.BYTES, ~word);
            }
        }
    }

    static void assertArenaHolds(Leasehold client) {
        try (RemoteArena arena = client.arena().named("arena").open()) {
            assertThat(arena.root()).isNotZero();
            for (long word = 0; word < ARENA_WORDS; word++) {
                assertThat(arena.getLong(arena.root() + word * Long.BYTES)).isEqualTo(word % 100 == 0 ? ~word : 0);
            }
        }
    }

    @Override
    public void close() {
        client.close();
    }
}
