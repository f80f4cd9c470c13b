package io.leasehold.replication;

import static io.leasehold.rig.TestCluster.LONG;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.leasehold.lease.NodeMain;
import io.leasehold.rdma.Link;
import io.leasehold.rig.Replicas;
import io.leasehold.rig.TestCluster;
import io.leasehold.rig.TestNode;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.testsupport.Jvm;
import io.leasehold.testsupport.internal.ProcessMeter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// What a write to a replicated map costs its three members together. `bench replication --parts COUNTS` shows the same beside bare Ratis.
///
/// The members' timers add to each count for as long as a step lasts, so a bound grows by their share. A slow machine thus fails no test.
@Timeout(300)
@Tag("system")
@EnabledOnOs(OS.LINUX)
final class WriteCountsTest {
    /// An append to each follower, and its response.
    private static final int MESSAGES_PER_ENTRY = 4;
    private static final int SYNCS_PER_ENTRY = 3;
    private static final int WRITES_PER_ENTRY_MIN = 8;
    /// The bytes that the members allocate for a long value, over its length.
    private static final int COPIES_MAX = 18;
    /// The kinds of threads that a lone write wakes: Ratis's, and then the node's own.
    private static final Set<String> THREADS_OF_A_WRITE = Set.of("LogAppenderDefault-LogAppenderDaemon", "SegmentedRaftLogWorker",
            "LeaderStateImpl", "StateMachineUpdater", "leasehold-member", "leasehold-node-providers");

    /// A new group may still pass to the leader that it is meant to have.
    private static final long HAND_OVER_ENTRIES = 4;
    private static final int HAND_OVER_MESSAGES = 40;
    private static final int HAND_OVER_SYNCS = 40;
    private static final int TIMERS_MESSAGES_PER_SECOND = 150;
    private static final int TIMERS_SYNCS_PER_SECOND = 60;
    private static final int TIMERS_BYTES_PER_SECOND = 4 << 20;
    /// How often the timers wake one kind of thread, and one of the kinds that they wake most.
    private static final int WAITS_PER_SECOND = 30;
    private static final int BUSY_WAITS_PER_SECOND = 400;
    private static final Set<String> BUSY_TIMERS = Set.of("leasehold-watermarks", "leasehold-worker", "leasehold-node", "leasehold-keeper",
            "leasehold-session-timer", "leasehold-watchdog", ProcessMeter.UNNAMED);

    private static final int LONE_WRITES = 200;
    private static final int WRITERS = 64;
    private static final int WRITES_EACH = 50;
    private static final int LONG_WRITES = 32;
    private static final int LONG_ROUNDS = 3;
    private static final byte[] SHORT_VALUE = new byte[100];
    private static final byte[] LONG_VALUE = new byte[64 << 10];

    private static TestCluster cluster;
    private static Leasehold client;
    private static RemoteHashMap<Integer, byte[]> map;
    private static int group;
    private static ProcessMeter meter;

    private record Counts(long entries, ProcessMeter.Traffic traffic) {
    }

    @BeforeAll
    static void start(@TempDir Path root) throws Exception {
        // A busy machine causes no election, and heartbeats are rare.
        cluster = TestCluster.durable(root, 3).over(Link.TCP).inProcesses(_ -> Jvm.of(NodeMain.class).shortLived()
                .options(ProcessMeter.OPTION).arguments("--election-timeout", "2s")).startAll();
        cluster.awaitFormed();
        client = cluster.connect();
        map = client.map("counted", Codec.INT, Codec.BYTES).timeout(LONG).replicas(3).open();
        write(WRITERS, 1, SHORT_VALUE);
        group = Collections.max(Replicas.applied(client, 0).keySet());
        meter = ProcessMeter.attach(cluster.nodes().stream().map(node -> node.child().process().pid()).toList());
        // The recorder's first start takes long, and the bounds would grow with that.
        meter.traffic(Set.of(), () -> { });
    }

    @AfterAll
    static void close() throws IOException {
        try (TestCluster _ = cluster) {
            meter.close();
        }
    }

    private static void write(int writers, int writesEach, byte[] value) throws Exception {
        try (ExecutorService threads = Executors.newFixedThreadPool(writers)) {
            for (Future<?> writer : IntStream.range(0, writers)
                    .mapToObj(key -> threads.submit(() -> IntStream.range(0, writesEach).forEach(_ -> map.set(key, value)))).toList()) {
                writer.get();
            }
        }
    }

    /// A follower learns of the last commit only by the next heartbeat, so this asks the leader.
    private static long entries() {
        return Replicas.applied(client, Replicas.leader(client, group)).get(group);
    }

    private static Counts count(int writers, int writesEach) throws Exception {
        long before = entries();
        ProcessMeter.Traffic traffic = meter.traffic(cluster.nodes().stream().map(TestNode::port).collect(Collectors.toSet()),
                () -> write(writers, writesEach, SHORT_VALUE));
        return new Counts(entries() - before, traffic);
    }

    /// @param steps how many writes have followed each other. A majority must have synced each, which shows that the meter counts.
    private static void assertEachEntryTakesOneAppendAndOneSync(Counts counts, int steps) {
        double seconds = counts.traffic.seconds();
        assertThat((double) counts.traffic.messages()).as("messages of %s", counts)
                .isBetween(2.0 * steps, MESSAGES_PER_ENTRY * counts.entries + HAND_OVER_MESSAGES + TIMERS_MESSAGES_PER_SECOND * seconds);
        assertThat((double) counts.traffic.syncs()).as("syncs of %s", counts)
                .isBetween(2.0 * steps, SYNCS_PER_ENTRY * counts.entries + HAND_OVER_SYNCS + TIMERS_SYNCS_PER_SECOND * seconds);
    }

    @Test
    void aLoneWriteTakesOneEntry_oneAppendToEachFollower_andOneSyncAtEachMember() throws Exception {
        Counts counts = count(1, LONE_WRITES);
        assertThat(counts.entries).isBetween((long) LONE_WRITES, LONE_WRITES + HAND_OVER_ENTRIES);
        assertEachEntryTakesOneAppendAndOneSync(counts, LONE_WRITES);
    }

    @Test
    void concurrentWritesShareTheirEntries_messagesAndSyncs() throws Exception {
        Counts counts = count(WRITERS, WRITES_EACH);
        assertThat(counts.entries).isLessThanOrEqualTo(WRITERS * WRITES_EACH / WRITES_PER_ENTRY_MIN);
        assertEachEntryTakesOneAppendAndOneSync(counts, WRITES_EACH);
    }

    /// A round may also pay for a snapshot, or for a follower that has fallen behind, so the cheapest counts.
    @Test
    void theMembersCopyALongValueOnlySoOften() throws Exception {
        double roundBytes = (double) LONG_WRITES * LONG_VALUE.length;
        List<Double> copies = new ArrayList<>();
        for (int round = 0; round < LONG_ROUNDS; round++) {
            ProcessMeter.Effort effort = meter.effort(() -> write(1, LONG_WRITES, LONG_VALUE));
            assertThat(effort.allocatedBytes() / roundBytes).as("a majority holds the value").isGreaterThan(2);
            copies.add((effort.allocatedBytes() - TIMERS_BYTES_PER_SECOND * effort.seconds()) / roundBytes);
        }
        assertThat(Collections.min(copies)).as("the least of %s", copies).isLessThanOrEqualTo(COPIES_MAX);
    }

    /// A thread takes part if most writes wake it. A lost race sends some acknowledgements through Ratis's pool.
    @Test
    void aLoneWriteWakesOnlyTheseThreads() throws Exception {
        ProcessMeter.Effort effort = meter.effort(() -> write(1, LONE_WRITES, SHORT_VALUE));
        assertThat(effort.waits().get("SegmentedRaftLogWorker")).isGreaterThanOrEqualTo(LONE_WRITES);
        Map<String, Long> woken = Maps.filterEntries(effort.waits(), kind -> !isOfCompiler(kind.getKey()) && kind.getValue()
                > LONE_WRITES / 2.0 + effort.seconds() * (BUSY_TIMERS.contains(kind.getKey()) ? BUSY_WAITS_PER_SECOND : WAITS_PER_SECOND));
        assertThat(woken.keySet()).as("the woken ones of %s", effort).isSubsetOf(THREADS_OF_A_WRITE);
    }

    /// The JVM replays the profiles of its AOT cache for the compiler whenever it has initialised a class.
    private static boolean isOfCompiler(String thread) {
        return thread.contains("Compiler") || thread.equals("Training replay thread");
    }
}
