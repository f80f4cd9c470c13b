package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.NodeCounts;
import io.leasehold.lease.Session;
import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Tier;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// The handles of a cluster's structures keep only their root's node while they idle, and go on afterwards.
@Timeout(180)
final class IdleClusterTest {
    private static final Duration WAIT = Duration.ofSeconds(60);
    private static final int NODES = 4;
    private static final int ENTRIES = 400;
    private static final MapOptions SPREAD = MapOptions.defaults().withGroupsPerSubtable(2).withJanitorPause(Duration.ofMillis(10));

    private final TestCluster deployment = Clusters.start(NODES, Link.LOCAL);

    @AfterEach
    void stop() {
        deployment.close();
    }

    private Session connect(Duration idleTimeout) {
        deployment.view().setIdleTimeout(idleTimeout);
        return deployment.session(Clusters.WRITER);
    }

    private static RemoteHashMap<Long, Long> open(Session session, MapOptions options) {
        return Leasehold.on(session).map("map", Codec.LONG, Codec.LONG).options(options).unpartitioned().open();
    }

    private void awaitSessions(int count) {
        Await.until(WAIT, "the nodes have " + count + " sessions", () -> deployment.sum(NodeCounts::sessions) == count);
    }

    @Test
    @Tag("long")
    void anIdleMapKeepsOneNodeThoughItsJanitorTicks_andGoesOn() {
        try (RemoteHashMap<Long, Long> map = open(connect(Duration.ofSeconds(1)), SPREAD)) {
            LongStream.range(0, ENTRIES).forEach(key -> map.put(key, key));
            assertThat(deployment.sum(NodeCounts::sessions)).isEqualTo(NODES);

            awaitSessions(1);

            assertThat(LongStream.range(0, ENTRIES).map(key -> map.put(key, -key)).toArray())
                    .isEqualTo(LongStream.range(0, ENTRIES).toArray());
            assertThat(map.mappingCount()).isEqualTo(ENTRIES);
        }
        awaitSessions(0);
    }

    @Test
    @Tag("long")
    void aJanitorThatMakesRoundsLetsGoOfTheNodesThatItHasVisited() {
        MapOptions expiring = SPREAD.withTimeToLive(Duration.ofHours(1)).withJanitorPause(Duration.ofSeconds(2));
        try (RemoteHashMap<Long, Long> map = open(connect(Duration.ofMillis(10)), expiring)) {
            LongStream.range(0, ENTRIES).forEach(key -> map.put(key, key));
            assertThat(deployment.sum(NodeCounts::sessions)).isEqualTo(NODES);

            awaitSessions(1);

            assertThat(map.get(7L)).isEqualTo(7);
        }
    }

    @Test
    void handlesThatComeAndGoRaceWithIdlingAndLoseNothing() throws Exception {
        Session session = connect(Duration.ofMillis(1));
        int resumptions = Tier.of(30, 1_000);
        long merges = 0;
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            List<Future<Long>> workers = IntStream.range(0, 4).mapToObj(seed -> threads.submit(() -> {
                SplittableRandom random = new SplittableRandom(seed);
                long done = 0;
                while (Clusters.sessionsBegun(deployment) < resumptions) {
                    try (RemoteHashMap<Long, Long> map = open(session, SPREAD)) {
                        for (int i = 0; i < 5; i++, done++) {
                            map.merge(random.nextLong(ENTRIES), 1L, Long::sum);
                        }
                    }
                    LockSupport.parkNanos(random.nextLong(30_000_000));
                }
                return done;
            })).toList();
            for (Future<Long> worker : workers) {
                merges += worker.get();
            }
        }

        try (RemoteHashMap<Long, Long> map = open(session, SPREAD)) {
            assertThat(map.values().stream().mapToLong(Long::longValue).sum()).isEqualTo(merges);
        }
        awaitSessions(0);
    }
}
