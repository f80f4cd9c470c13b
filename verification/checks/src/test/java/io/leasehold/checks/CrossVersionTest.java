package io.leasehold.checks;

import static io.leasehold.checks.Version.CURRENT;
import static io.leasehold.checks.Version.V0_1_0;
import static io.leasehold.checks.Version.V0_2_0;
import static io.leasehold.checks.Version.V0_3_0;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.google.common.collect.Maps;
import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.Lease;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NamedMemory;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.Placement;
import io.leasehold.lease.RemoteAddress;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.Link;
import io.leasehold.rig.Child;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.AccessPath;
import io.leasehold.structures.Codec;
import io.leasehold.structures.GroupMoves;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Tier;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs a released and a current client together, on released and on current nodes.
// An interrupt does not end a read from a child process, so the timeout needs a thread of its own.
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ExtendWith(ReleasesFirst.class)
@Tag("system")
final class CrossVersionTest {
    static Stream<Arguments> deployments() {
        Stream<Arguments> all = Stream.of(Release.values()).flatMap(release -> Stream.of(Link.TCP, Link.SHARED_MEMORY).flatMap(link -> {
            Version old = Version.of(release);
            return Stream.of(List.of(old), List.of(old, old), List.of(CURRENT), List.of(CURRENT, CURRENT), List.of(old, CURRENT))
                    .map(versions -> arguments(release, link, versions));
        }));
        Stream<Arguments> few = Stream.of(arguments(Release.V0_1_0, Link.SHARED_MEMORY, List.of(CURRENT, CURRENT)),
                arguments(Release.V0_1_0, Link.TCP, List.of(V0_1_0, CURRENT)),
                arguments(Release.V0_2_0, Link.SHARED_MEMORY, List.of(V0_2_0, CURRENT)),
                arguments(Release.V0_3_0, Link.TCP, List.of(V0_3_0, CURRENT)));
        return Tier.of(few, all);
    }

    @ParameterizedTest(name = "a client of {0} over {1} with nodes {2}")
    @MethodSource("deployments")
    void eachClientWorksWithTheDataOfTheOther(Release release, Link link, List<Version> versions) throws Exception {
        try (TestCluster nodes = Version.start(versions);
                ReleasedClient released = ReleasedClient.of(release, Client.class, link, nodes.endpoints());
                Client current = new Client(link, nodes.endpoints())) {
            released.run(Client.Step.STORE);
            current.run(Client.Step.READ_AND_CHANGE);
            released.run(Client.Step.READ_CHANGED);
            current.run(Client.Step.DESTROY);

            Leasehold builders = Leasehold.on(current.session());
            builders.map("map", Codec.UTF_8, Codec.UTF_8).options(StoredData.MAP).unpartitioned().open().close();
            current.run(Client.Step.FIND_NOTHING);
            current.run(Client.Step.STORE);
            released.run(Client.Step.READ_AND_CHANGE);
            current.run(Client.Step.READ_CHANGED);
            released.run(Client.Step.DESTROY);
            released.run(Client.Step.FIND_NOTHING);

            if (versions.equals(List.of(CURRENT, CURRENT)) && !release.isAtLeast(Release.V0_3_0)) {
                builders.map("stock", Codec.INT, Codec.INT).open().close();
                released.run(Client.Step.FIND_NEWER_FORMAT);
                builders.map("counts", Codec.INT, Codec.INT).options(StoredData.MAP).unpartitioned().open().close();
            }
            released.begin(Client.Step.CONTEND);
            current.run(Client.Step.CONTEND);
            released.await(Client.Step.CONTEND);
            released.run(Client.Step.COUNT);
            current.run(Client.Step.COUNT);
        }
    }

    @Test
    void aReleasedNodeThatKnowsNoClusterGivesNoNameASecondMeaning() throws Exception {
        try (TestCluster nodes = Version.start(List.of(CURRENT, Version.V0_4_0))) {
            Leasehold single = nodes.client(1);
            Leasehold listed = nodes.connect();
            assertThat(listed.lock("l").tryLock()).isTrue();
            assertThat(single.lock("l").tryLock()).isFalse();
            single.counter("early").open().set(7);
            assertThat(listed.counter("early").open().get()).isEqualTo(7);
            listed.counter("late").open().set(8);
            assertThatIllegalStateException().isThrownBy(single.counter("late")::open).withMessageContaining("List all nodes");
        }
    }

    @Test
    void aHandleThatCallsAReleasedNodeRemovesExpiredEntriesItself() throws Exception {
        try (TestCluster nodes = Version.start(List.of(Version.V0_5_0))) {
            RemoteHashMap<Integer, Integer> map = nodes.connect().map("map", Codec.INT, Codec.INT).path(AccessPath.CALLS).open();
            map.set(1, 1);
            map.set(2, 2, Duration.ofMillis(1));
            Await.until(Duration.ofSeconds(60), "only the lasting entry counts", () -> map.size() == 1);
        }
    }

    static Stream<List<Version>> releasedNodesThatTakeCalls() {
        return Stream.of(List.of(Version.V0_2_0), List.of(Version.V0_3_0), List.of(Version.V0_4_0), List.of(Version.V0_5_0),
                List.of(CURRENT, Version.V0_5_0));
    }

    @ParameterizedTest
    @MethodSource("releasedNodesThatTakeCalls")
    void aHandleThatCallsAReleasedNodeClearsItself_andAsksWhyItIsRefused(List<Version> versions) throws Exception {
        try (TestCluster nodes = Version.start(versions)) {
            RemoteHashMap<Integer, Integer> map = nodes.connect().map("map", Codec.INT, Codec.INT).path(AccessPath.CALLS).open();
            Map<Integer, Integer> entries = Maps.toMap(IntStream.range(0, 600).boxed().toList(), key -> key);
            map.putAll(entries);
            assertThat(map.replace(1, 1, 2)).isTrue();
            assertThat(map.get(1)).isEqualTo(2);

            map.clear();

            assertThat(map.getAll(entries.keySet())).isEmpty();
            assertThat(map.get(1)).isNull();
            assertThat(map.size()).isZero();
            RemoteHashMap.destroy(nodes.connect().session(), "map");
            assertThatThrownBy(() -> map.get(1)).isInstanceOf(NoSuchNameException.class);
            assertThatThrownBy(() -> map.set(1, 1)).isInstanceOf(NoSuchNameException.class);
        }
    }

    static Stream<Arguments> deploymentsSince030() {
        return Stream.of(Release.values()).filter(release -> release.isAtLeast(Release.V0_3_0)).flatMap(release -> {
            Version old = Version.of(release);
            Stream<Arguments> all = Stream.of(Link.TCP, Link.SHARED_MEMORY).flatMap(link ->
                    Stream.of(List.of(old), List.of(CURRENT), List.of(old, CURRENT), List.of(CURRENT, old), List.of(CURRENT, CURRENT))
                            .map(versions -> arguments(release, link, versions)));
            return Tier.of(Stream.of(arguments(release, Link.TCP, List.of(CURRENT, old))), all);
        });
    }

    @ParameterizedTest(name = "a client of {0} over {1} with members {2}")
    @MethodSource("deploymentsSince030")
    void aReleasedClientAndACurrentOneShareEveryKind(Release release, Link link, List<Version> versions, @TempDir Path directory)
            throws Exception {
        try (TestCluster nodes = Version.startDurable(versions, directory);
                ReleasedClient released = ReleasedClient.of(release, AddedClient.class, link, nodes.endpoints());
                AddedClient current = new AddedClient(link, nodes.endpoints())) {
            current.run(AddedClient.Step.WRITE_ROUND);
            for (AddedClient.Step step : List.of(AddedClient.Step.READ, AddedClient.Step.WRITE_ROUND, AddedClient.Step.PASS_LOCK)) {
                released.run(step);
            }
            current.run(AddedClient.Step.READ);
            current.run(AddedClient.Step.PASS_LOCK);
            released.run(AddedClient.Step.PASS_LOCK);
            current.run(AddedClient.Step.STORE_VOLATILE);
            released.run(AddedClient.Step.READ_VOLATILE);
            if (release.isAtLeast(Release.V0_4_0)) {
                reviseInTurn(release, link, nodes.endpoints());
            }
        }
    }

    private static void reviseInTurn(Release release, Link link, List<EndpointAddress> members) throws Exception {
        try (ReleasedClient released = ReleasedClient.of(release, RevisingClient.class, link, members);
                Leasehold current = DurableClient.connect(link, members)) {
            released.run(RevisingClient.Step.WRITE_ROUND);
            RevisingClient.run(RevisingClient.Step.READ, current, members.size());
            RevisingClient.run(RevisingClient.Step.WRITE_ROUND, current, members.size());
            released.run(RevisingClient.Step.READ);
        }
    }

    @ParameterizedTest(name = "a client of {0} over {1} with nodes {2}")
    @MethodSource("deploymentsSince030")
    void aCurrentClientReadsEveryVolatileKindThatAReleasedOneStored(Release release, Link link, List<Version> versions)
            throws Exception {
        try (TestCluster nodes = Version.start(versions);
                ReleasedClient released = ReleasedClient.of(release, AddedClient.class, link, nodes.endpoints());
                AddedClient current = new AddedClient(link, nodes.endpoints())) {
            released.run(AddedClient.Step.STORE_VOLATILE);
            current.run(AddedClient.Step.READ_VOLATILE);
        }
    }

    static Stream<Arguments> nodesWithEvents() {
        return Tier.of(Stream.of(Release.V0_5_0), Stream.of(Release.values()).filter(release -> release.isAtLeast(Release.V0_3_0)))
                .flatMap(release -> Stream.of(Version.of(release), CURRENT)
                        .flatMap(version -> Stream.of(arguments(release, version, false), arguments(release, version, true))));
    }

    @ParameterizedTest(name = "a client of {0} with a node of {1}, replicated: {2}")
    @MethodSource("nodesWithEvents")
    void eachClientHearsTheWritesOfTheOther(Release release, Version version, boolean isReplicated, @TempDir Path directory)
            throws Exception {
        try (TestCluster nodes = isReplicated ? Version.startDurable(List.of(version), directory) : Version.start(List.of(version));
                ReleasedClient released = ReleasedClient.of(release, ListeningClient.class, Link.TCP, nodes.endpoints());
                ListeningClient current = new ListeningClient(Link.TCP, nodes.endpoints())) {
            ListeningClient.Step listen = isReplicated ? ListeningClient.Step.LISTEN_TO_REPLICAS : ListeningClient.Step.LISTEN;
            released.run(listen);
            current.run(listen);

            released.run(ListeningClient.Step.WRITE);
            current.run(ListeningClient.Step.HEAR);
            released.run(ListeningClient.Step.HEAR);
            current.run(ListeningClient.Step.WRITE);
            released.run(ListeningClient.Step.HEAR);
            current.run(ListeningClient.Step.HEAR);
        }
    }

    static Stream<Arguments> nodesSince050() {
        return Stream.of(Release.values()).filter(release -> release.isAtLeast(Release.V0_5_0)).flatMap(release -> {
            Version old = Version.of(release);
            Stream<Arguments> all = Stream.of(Link.TCP, Link.SHARED_MEMORY)
                    .flatMap(link -> Stream.of(old, CURRENT).map(version -> arguments(release, link, version)));
            return Tier.of(Stream.of(arguments(release, Link.TCP, old), arguments(release, Link.SHARED_MEMORY, CURRENT)), all);
        });
    }

    @ParameterizedTest(name = "a client of {0} over {1} with a node of {2}")
    @MethodSource("nodesSince050")
    void bothClientsCallAndMap_withoutFallingBack(Release release, Link link, Version version) throws Exception {
        try (TestCluster nodes = Version.start(List.of(version));
                ReleasedClient released = ReleasedClient.of(release, CallingClient.class, link, nodes.endpoints());
                CallingClient current = new CallingClient(link, nodes.endpoints())) {
            // In the second round, each has mapped the entries that the other replaces.
            for (int round = 0; round < 2; round++) {
                released.run(CallingClient.Step.WRITE_ROUND);
                current.run(CallingClient.Step.READ);
                current.run(CallingClient.Step.WRITE_ROUND);
                released.run(CallingClient.Step.READ);
            }
            assertThat(nodes.connect().session().report().activity().grants()).as("leases for one-sided operations").isZero();

            released.run(CallingClient.Step.LOCK);
            current.run(CallingClient.Step.FIND_LOCKED);
            released.run(CallingClient.Step.UNLOCK);
            current.run(CallingClient.Step.LOCK);
            released.run(CallingClient.Step.FIND_LOCKED);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aLeasedLockAndAHoldExcludeEachOther_atCurrentNodes(int size) throws Exception {
        try (TestCluster nodes = Version.start(Collections.nCopies(size, CURRENT));
                ReleasedClient released = ReleasedClient.of(Release.V0_5_0, CallingClient.class, Link.TCP, nodes.endpoints());
                CallingClient current = new CallingClient(Link.TCP, nodes.endpoints())) {
            for (int round = 0; round < 2; round++) {
                current.run(CallingClient.Step.LOCK);
                released.run(CallingClient.Step.FIND_LOCKED);
                current.run(CallingClient.Step.UNLOCK);
                released.run(CallingClient.Step.LOCK);
                current.run(CallingClient.Step.FIND_LOCKED);
                released.run(CallingClient.Step.UNLOCK);
            }
        }
    }

    @ParameterizedTest
    @EnumSource(from = "V0_5_0")
    void nodesOfBothVersionsLearnTheirCluster_fromAClientOfEither(Release release) throws Exception {
        try (TestCluster nodes = Version.start(List.of(Version.of(release), CURRENT));
                ReleasedClient listed = ReleasedClient.of(release, CallingClient.class, Link.TCP, nodes.endpoints())) {
            listed.run(CallingClient.Step.NAME);
            for (EndpointAddress node : nodes.endpoints()) {
                try (CallingClient single = new CallingClient(Link.TCP, List.of(node))) {
                    single.run(CallingClient.Step.FIND_NAMED);
                }
            }
        }
        try (TestCluster nodes = Version.start(List.of(CURRENT, Version.of(release)));
                CallingClient listed = new CallingClient(Link.TCP, nodes.endpoints())) {
            listed.run(CallingClient.Step.NAME);
            for (EndpointAddress node : nodes.endpoints()) {
                try (ReleasedClient single = ReleasedClient.of(release, CallingClient.class, Link.TCP, List.of(node))) {
                    single.run(CallingClient.Step.FIND_NAMED);
                }
            }
        }
    }

    @Test
    void loadsAndJobsFallBackOrFailClearly_atANodeOf030(@TempDir Path directory) throws Exception {
        try (TestCluster nodes = Version.startDurable(List.of(V0_3_0), directory);
                Leasehold client = DurableClient.connect(Link.TCP, nodes.endpoints())) {
            var cache = client.cache("cache", Codec.INT, Codec.INT).maximumSize(10).open();
            assertThat(cache.get(1, _ -> 1)).isOne();
            assertThat(cache.getAll(List.of(1, 2), _ -> Map.of(2, 2))).isEqualTo(Map.of(1, 1, 2, 2));
            assertThat(cache.asMap().computeIfAbsent(3, _ -> 3)).isEqualTo(3);
            assertThat(cache.asMap()).hasSize(3);
            cache.evictUnlessWritten(List.of(1), Duration.ofMillis(1));
            assertThat(cache.get(1)).as("that node cannot do it, and a writer of JCache goes on").isOne();
            assertThatIllegalArgumentException().isThrownBy(client.cache("cache", Codec.INT, Codec.INT).maximumSize(20)::open)
                    .withMessageContaining("0.3.0");

            for (int replicas = 0; replicas <= 1; replicas++) {
                var builder = client.workQueue("work" + replicas, Codec.INT).timeout(DurableData.TIMEOUT).capacity(5);
                var jobs = (replicas == 0 ? builder : builder.replicas(1)).open();
                assertThatThrownBy(() -> jobs.submit(1)).isInstanceOf(UnsupportedOperationException.class);
                assertThatIllegalArgumentException().isThrownBy(builder.capacity(6)::open).withMessageContaining("0.3.0");
                jobs.add(1);
                assertThat(jobs.receive(DurableData.TIMEOUT).reject("unpaid")).isTrue();
                assertThat(jobs.deadLetters()).singleElement().matches(job -> job.reason().isEmpty());
            }
        }
    }

    /// Each write needs both members, so that two make the smallest cluster in which the versions must work together.
    @Test
    void aDurableClusterIsUpgradedNodeByNode_underClientsOfBothVersions(@TempDir Path directory) throws Exception {
        upgrade(Release.V0_3_0, directory, Link.TCP, 2, false);
    }

    @ParameterizedTest(name = "from {0} over {1} with {2} nodes")
    @CsvSource({"V0_3_0, TCP, 3", "V0_3_0, SHARED_MEMORY, 3", "V0_3_0, SHARED_MEMORY, 1", "V0_4_0, TCP, 3", "V0_5_0, TCP, 3"})
    @Tag("long")
    @Timeout(value = 900, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void anUpgradedNodeCatchesUpFromSnapshots_andLeads(Release release, Link link, int size, @TempDir Path directory) throws Exception {
        upgrade(release, directory, link, size, true);
    }

    @Test
    @Tag("long")
    void aReleasedLeaderOfTheCatalogueIsNotAskedForAMapWithEvents(@TempDir Path directory) throws Exception {
        try (TestCluster nodes = Version.startDurable(List.of(V0_2_0), directory);
                Leasehold client = Leasehold.connect(nodes.endpoints().getFirst().toString())) {
            var events = client.map("events", Codec.INT, Codec.INT).timeout(DurableData.TIMEOUT).events().replicas(1);

            assertThatIllegalArgumentException().isThrownBy(events::open).withMessageContaining("0.2.0");
            assertThat(client.list()).isEmpty();
        }
    }

    @Test
    @Tag("long")
    void groupsMoveOnlyOnceAllMembersAreUpgraded(@TempDir Path directory) throws Exception {
        try (TestCluster nodes = Version.startDurable(List.of(V0_3_0, V0_3_0, V0_2_0), directory);
                DurableClient current = new DurableClient(Link.TCP, nodes.endpoints());
                Leasehold client = Leasehold.connect(nodes.endpoints().getFirst().toString())) {
            GroupMoves moves = GroupMoves.of(client, DurableData.TIMEOUT, _ -> { });
            assertThatIllegalStateException().isThrownBy(moves::rebalance).withMessageContaining("0.2.0");
            assertThatIllegalArgumentException().isThrownBy(client.map("events", Codec.INT, Codec.INT).events().replicas(3)::open)
                    .withMessageContaining("0.2.0");
            assertThatIllegalArgumentException().isThrownBy(client.workQueue("work", Codec.INT).replicas(3)::open)
                    .withMessageContaining("upgrade the nodes [2]");
            current.run(DurableClient.Step.WRITE_ROUND);
            current.awaitInSync();

            nodes.stop(2);
            assertThatIllegalStateException().isThrownBy(() -> moves.drain(2)).withMessageContaining("the nodes [2] run 0.2.0");
            assertThatIllegalArgumentException().isThrownBy(() -> moves.move(1, List.of(2, 1, 0))).withMessageContaining("0.2.0");
            client.counter("chosen").timeout(DurableData.TIMEOUT).replicasOn(0, 1, 2).open().set(1);
            nodes.node(2).release(V0_2_0.classPath()).start();
            current.awaitInSync();

            nodes.stop(2);
            nodes.node(2).release(V0_3_0.classPath()).start();
            current.awaitInSync();
            moves.move(1, List.of(2, 1, 0));
            current.run(DurableClient.Step.READ);
        }
    }

    @Test
    void aClusterOf020IsUpgradedAllAtOnce_andRefusesToGoNodeByNode(@TempDir Path directory) throws Exception {
        try (TestCluster nodes = Version.startDurable(List.of(V0_2_0, V0_2_0), directory);
                ReleasedClient released = ReleasedClient.of(Release.V0_2_0, DurableClient.class, Link.TCP, nodes.endpoints());
                DurableClient current = new DurableClient(Link.TCP, nodes.endpoints())) {
            writeInTurn(released, current);
            shareArenaAndLock(released, current);
            assertThatThrownBy(() -> replicateLocks(nodes, released, false)).hasMessageContaining("are of 0.2.0");

            nodes.stop(0);
            // A slow member must not count as stopped.
            nodes.node(1).child().pause(Duration.ofSeconds(4));
            Child refusing = nodes.logsIn(directory).node(0).release(CURRENT.classPath()).launch();
            assertThat(refusing.process().waitFor()).as(refusing::log).isOne();
            assertThat(refusing.log()).contains("node 1 runs 0.2.0", "0.3.0 first, or stop all");
            nodes.node(0).release(V0_2_0.classPath()).start();
            current.awaitInSync();
            nodes.stop(0);
            nodes.stop(1);
            nodes.node(0).release(CURRENT.classPath()).start();
            nodes.node(1).release(CURRENT.classPath()).start();
            current.awaitInSync();

            writeInTurn(released, current);
            shareArenaAndLock(released, current);
            replicateLocks(nodes, released, Tier.of(false, true));
        }
    }

    /// Both clients work with released nodes, then with each mixture, and then with current nodes on the same directories.
    private static void upgrade(Release release, Path directory, Link link, int size, boolean awaitsLead) throws Exception {
        try (TestCluster nodes = Version.startDurable(Collections.nCopies(size, Version.of(release)), directory);
                ReleasedClient released = ReleasedClient.of(release, DurableClient.class, link, nodes.endpoints());
                DurableClient current = new DurableClient(link, nodes.endpoints())) {
            writeInTurn(released, current);
            for (int node = 0; node < size; node++) {
                int upgraded = node;
                nodes.stop(upgraded);
                if (size > 2) {
                    // The other two need each other now, whatever their versions.
                    writeInTurn(released, current);
                    released.run(DurableClient.Step.OUTGROW_LOGS);
                }
                nodes.node(upgraded).release(CURRENT.classPath()).start();
                current.awaitInSync();
                if (awaitsLead) {
                    Await.until(DurableData.TIMEOUT, "the upgraded node leads a group", () -> current.members().stream()
                            .flatMap(member -> member.replicas().stream()).anyMatch(replica -> replica.leader() == upgraded));
                }
                writeInTurn(released, current);
            }
        }
    }

    private static void writeInTurn(ReleasedClient released, DurableClient current) throws Exception {
        int rounds = current.data().rounds();
        released.run(DurableClient.Step.WRITE_ROUND);
        current.run(DurableClient.Step.READ);
        current.run(DurableClient.Step.WRITE_ROUND);
        released.run(DurableClient.Step.READ);
        assertThat(current.data().rounds()).isEqualTo(rounds + 2);
    }

    /// The last step of an upgrade. A client of 0.2.0 can still list the names, and has locks of its own.
    private static void replicateLocks(TestCluster nodes, ReleasedClient released, boolean awaitsHold) throws Exception {
        EndpointAddress last = nodes.endpoints().getLast();
        try (Leasehold client = Leasehold.connect(last.host() + ":" + last.port())) {
            client.members().replicateLocks(true);
            if (awaitsHold) {
                assertThat(client.lock("replicated").tryLock(1, TimeUnit.MINUTES)).isTrue();
                assertThat(client.describe("replicated").orElseThrow().replicas()).isEqualTo(nodes.endpoints().size());
            }
            client.workQueue("work", Codec.INT).replicas(1).timeout(DurableData.TIMEOUT).open().close();
            released.run(DurableClient.Step.LIST);
            released.run(DurableClient.Step.LOCK);
            released.run(DurableClient.Step.UNLOCK);
        }
    }

    /// Neither is replicated, so neither outlives an upgrade.
    private static void shareArenaAndLock(ReleasedClient released, DurableClient current) throws Exception {
        released.run(DurableClient.Step.STORE_ARENA);
        current.run(DurableClient.Step.READ_ARENA);
        current.run(DurableClient.Step.STORE_ARENA);
        released.run(DurableClient.Step.READ_ARENA);

        released.run(DurableClient.Step.LOCK);
        current.run(DurableClient.Step.FIND_LOCKED);
        released.run(DurableClient.Step.UNLOCK);
        current.run(DurableClient.Step.LOCK);
        released.run(DurableClient.Step.FIND_LOCKED);
        current.run(DurableClient.Step.UNLOCK);
    }

    @Test
    void aCurrentClientChecksIdentityItself_atAReleasedNode() throws Exception {
        try (TestCluster nodes = Version.start(List.of(V0_1_0)); Client client = new Client(Link.TCP, nodes.endpoints())) {
            Session session = client.session();
            NamedMemory page = session.openOrCreate("page", 4096);
            RemoteHashMap<Integer, Integer> stale = RemoteHashMap.open(session, "stock", Codec.INT, Codec.INT);
            stale.put(1, 1);
            RemoteHashMap.destroy(session, "stock");
            session.freeNamed("page");
            session.openOrCreate("other page", 4096);
            RemoteHashMap<Integer, Integer> successor = RemoteHashMap.open(session, "stock", Codec.INT, Codec.INT);
            successor.put(1, 2);

            assertThatThrownBy(() -> stale.remove(1)).isInstanceOf(NoSuchNameException.class);
            assertThatThrownBy(() -> session.acquireWrite(page, Duration.ofSeconds(1))).isInstanceOf(NoSuchNameException.class);
            assertThat(successor).isEqualTo(Map.of(1, 2));
        }
    }

    @Test
    @Tag("long")
    void newerLeaseOperationsFallBackOrFailClearly_atAReleasedNode() throws Exception {
        Duration term = Duration.ofSeconds(30);
        try (TestCluster nodes = Version.start(List.of(V0_1_0)); Client client = new Client(Link.TCP, nodes.endpoints())) {
            Session session = client.session();
            Lease lease = session.allocateLeased(16, term);
            lease.fetchAndAdd(0, 7);
            lease.copyTo(0, lease, 8, 8);
            assertThatThrownBy(() -> lease.upgrade(term)).isInstanceOf(UnsupportedOperationException.class);
            assertThatThrownBy(() -> session.allocate(8, Placement.anywhere(), "pages")).isInstanceOf(UnsupportedOperationException.class);

            RemoteAddress moved = session.resize(lease.address(), 4096);

            assertThat(session.acquireWrite(moved, 4096, term).fetchAndAdd(8, 0)).isEqualTo(7);
            assertThat(session.report().memory().sessionBytes()).isEqualTo(4096);
        }
    }

    @Test
    void aReleasedClientWithoutWriteReads_andRemovesNothing() throws Exception {
        AccessPolicy policy = (principal, _, rights) -> principal.equals("owner") || !rights.contains(AccessRight.WRITE);
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(16 << 20).withPolicy(policy));
                Session owner = Session.connect(node.address(), SessionOptions.defaults().withPrincipal("owner"));
                RemoteHashMap<Integer, Integer> map = RemoteHashMap.open(owner, "stock", Codec.INT, Codec.INT);
                ReleasedClient released = ReleasedClient.of(Release.V0_1_0, Client.class, Link.TCP, List.of(node.address()))) {
            map.put(1, 2);

            released.run(Client.Step.READ_WITHOUT_WRITE);

            assertThat(map.get(1)).isEqualTo(2);
        }
    }
}
