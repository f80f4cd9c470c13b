package io.leasehold.replication;

import static io.leasehold.rig.TestCluster.LONG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.rig.Directories;
import io.leasehold.rig.Replicas;
import io.leasehold.rig.TestCluster;
import io.leasehold.rig.TestNode;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.Members;
import io.leasehold.structures.RemoteHashMap;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// The directories of a stopped cluster of three are copied to other addresses.
@Timeout(300)
@Tag("system")
final class CopiedDirectoryTest {
    private TestCluster live;
    private TestCluster copy;

    static RemoteHashMap<Integer, String> stock(Leasehold client) {
        return client.map("stock", Codec.INT, Codec.UTF_8).timeout(LONG).replicas(3).open();
    }

    @BeforeEach
    void backUp(@TempDir Path root) {
        live = TestCluster.durable(root.resolve("live"), 3).startAll();
        copy = TestCluster.durable(root.resolve("copy"), 3);
        try (Leasehold client = live.connect()) {
            stock(client).set(0, "live");
            Replicas.awaitInSync(client, 1, 0, 1, 2);
        }
        live.stop(0, 1, 2);
        live.nodes().forEach(node -> Directories.copy(node.directory(), copy.node(node.number()).directory()));
    }

    @AfterEach
    void close() {
        copy.close();
        live.close();
    }

    private static void awaitListsOnlyItself(TestCluster cluster) {
        cluster.awaitMembers("all have their own addresses",
                members -> members.stream().map(Members.Member::address).toList().equals(cluster.addresses()));
    }

    private List<String> withCopyOf2() {
        return List.of(live.node(0).address(), live.node(1).address(), copy.node(2).address());
    }

    /// The refusal comes later if the other members are slow to respond.
    private static void assertRefused(TestNode node, List<String> members, String reason) {
        assertThatThrownBy(() -> node.start(members).whenEnded().get(1, TimeUnit.MINUTES)).hasMessageContaining(reason);
    }

    @Test
    void copiesThatOnlyTheirAddressesBetrayNeverReachTheOriginals() throws IOException {
        for (TestNode node : copy.nodes()) {
            Files.deleteIfExists(node.directory().resolve("provenance"));
        }
        copy.start(1, 2);
        RemoteHashMap<Integer, String> staged = stock(copy.connect());
        assertThat(staged.put(0, "staging")).isEqualTo("live");

        // The copies still have this one's address in their catalogue.
        live.start(0);
        assertThat(copy.members().list().getFirst().replicas()).as("the copies see no node 0").isEmpty();
        live.start(1, 2);
        RemoteHashMap<Integer, String> own = stock(live.connect());
        own.set(1, "live");
        copy.start(0);

        awaitListsOnlyItself(live);
        awaitListsOnlyItself(copy);
        assertThat(own).isEqualTo(Map.of(0, "live", 1, "live"));
        assertThat(staged).isEqualTo(Map.of(0, "staging"));
    }

    @Test
    void aCloneBesideItsRunningOriginalRestartsAndGrows_andTakesNoLaterCopy() {
        live.startAll();
        stock(copy.startAll().connect()).set(1, "staging");
        copy.restartAll();
        Leasehold client = copy.connect();
        RemoteHashMap<Integer, String> staged = stock(client);
        client.members().add(3, copy.reserve());
        copy.start(3);

        Replicas.awaitInSync(client, 0, 0, 1, 2, 3);
        assertThat(staged).isEqualTo(Map.of(0, "live", 1, "staging"));
        assertThat(stock(live.connect())).isEqualTo(Map.of(0, "live"));

        List.of(live, copy).forEach(cluster -> cluster.stop(2));
        Directories.copy(live.node(2).directory(), copy.node(2).directory());
        assertRefused(copy.node(2), copy.addresses(), "an earlier copy still runs");
    }

    @Test
    void oneCopyTakesItsMembersPlaceOnlyWithConsent_andTheOriginalIsRefusedThen() throws IOException {
        assertRefused(copy.node(2), List.of(), "may be a copy");
        copy.node(2).start(withCopyOf2());
        live.start(0, 1);
        assertThatThrownBy(() -> copy.node(2).whenEnded().get(1, TimeUnit.MINUTES)).hasMessageContaining("may be a copy");
        live.start(2);
        Path consent = Files.createFile(copy.node(2).directory().resolve("trusted"));
        assertRefused(copy.node(2), withCopyOf2(), "still runs at " + live.node(2).address());
        live.stop(2);

        copy.node(2).start(withCopyOf2());

        live.awaitMembers("it has moved", members -> members.stream().map(Members.Member::address).toList().equals(withCopyOf2()));
        assertThat(consent).doesNotExist();
        assertRefused(live.node(2), live.addresses(), "has moved to " + copy.node(2).address());
    }

    @Test
    void aMemberMovesWithoutMoreIfAnotherListsItThere() {
        List.of(copy.node(2), live.node(0), live.node(1)).forEach(node -> node.start(withCopyOf2()));
        Leasehold client = live.client(0, 1);

        stock(client).set(1, "moved");

        Replicas.awaitInSync(client, 1, 0, 1, 2);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void theVerySameDirectoryNeedsNoConsent() {
        live.start(0, 1);

        live.node(2).moveTo(copy.node(2).port()).start();

        awaitListsOnlyItself(live);
    }

    @Test
    void aCloneWithItsOriginalsSettingsStops() {
        live.start(2);

        assertRefused(copy.node(2), live.addresses(), "still runs at " + live.node(2).address());
    }

    @Test
    void anotherSpellingOfTheAddressesKeepsTheCluster() {
        live.start(0);
        live.node(1).start(live.addresses().stream().map(address -> address.replace("127.0.0.1", "localhost")).toList());

        assertThat(stock(live.connect()).put(0, "later")).isEqualTo("live");
        live.start(2);
        Replicas.awaitInSync(live.connect(), 1, 0, 1, 2);
    }
}
