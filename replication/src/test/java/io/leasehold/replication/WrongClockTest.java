package io.leasehold.replication;

import static io.leasehold.rig.TestCluster.LONG;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rig.Replicas;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.RemoteWorkQueue;
import io.leasehold.testkit.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A node's wall clock is off by a day.
@Timeout(300)
@Tag("system")
final class WrongClockTest {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration MOMENT = Duration.ofMillis(200);
    private static final int GROUP = 1;

    @TempDir
    Path root;
    private volatile Duration error = Duration.ZERO;
    private final InstantSource clock = () -> Instant.now().plus(error);

    private record Timers(RemoteHashMap<Integer, Integer> sessions, RemoteWorkQueue<String> jobs) {

        static Timers of(Leasehold client, int... nodes) {
            String name = Arrays.toString(nodes);
            return new Timers(client.map("sessions" + name, Codec.INT, Codec.INT).timeout(LONG).replicasOn(nodes).open(),
                    client.workQueue("jobs" + name, Codec.UTF_8).timeout(LONG).replicasOn(nodes).open());
        }

        Timers setForAnHour() {
            sessions.set(0, 0, HOUR);
            jobs.add("in an hour", HOUR);
            return this;
        }

        void assertShortOnesRun() throws InterruptedException {
            sessions.set(1, 1, MOMENT);
            jobs.add("in a moment", MOMENT);
            assertThat(jobs.receive(LONG)).matches(job -> job.value().equals("in a moment") && job.acknowledge());
            Await.until(LONG, "the entry expires", () -> sessions.get(1) == null);
        }

        void assertLongOnesWait() {
            assertThat(sessions.get(0)).isZero();
            assertThat(jobs.counts().delayed()).isOne();
        }
    }

    private static String troubles(Leasehold client, int node) {
        return client.members().health(node).map(health -> health.troubles().toString()).orElse("silent");
    }

    @Test
    void theMajorityOutvotesAMember_whichIsSickUntilItsClockIsRight() throws InterruptedException {
        try (TestCluster cluster = TestCluster.durable(root, 3).startAll()) {
            Leasehold client = cluster.connect();
            // No other node can lead the second ones.
            List<Timers> all = List.of(Timers.of(client, 0, 1, 2).setForAnHour(), Timers.of(client, 0).setForAnHour());
            IntStream.range(0, 3).forEach(cluster::stop);
            error = Duration.ofDays(1);
            cluster.node(0).wallClock(clock).start();
            cluster.start(1);
            cluster.start(2);

            for (String side : List.of("ahead of", "behind")) {
                for (Timers timers : all) {
                    timers.assertShortOnesRun();
                    timers.assertLongOnesWait();
                }
                Await.until(LONG, "node 0 says why it is sick", () -> troubles(client, 0).contains("wall clock is 86400 s " + side));
                Await.until(LONG, "another node leads", () -> Replicas.leader(client, GROUP) != 0);
                Await.until(LONG, "the client has reconnected to the others",
                        () -> IntStream.of(1, 2).allMatch(node -> client.members().health(node).isPresent()));
                assertThat(List.of(troubles(client, 1), troubles(client, 2))).containsOnly("[]");
                error = error.negated();
            }
            error = Duration.ZERO;
            Await.until(LONG, "node 0 is well", () -> troubles(client, 0).equals("[]"));
        }
    }

    @Test
    void timeThatHasPassedForAllMembersCounts_alsoWhileTheyWereDown() {
        try (TestCluster cluster = TestCluster.durable(root, 3).startAll()) {
            Timers timers = Timers.of(cluster.connect(), 0, 1, 2).setForAnHour();
            IntStream.range(0, 3).forEach(cluster::stop);
            error = Duration.ofDays(1);
            IntStream.range(0, 2).forEach(node -> cluster.node(node).wallClock(clock).start());

            timers.sessions.set(2, 2, HOUR);
            assertThat(timers.sessions).isEqualTo(Map.of(2, 2));
        }
    }

    @Test
    void theTimersOfASingleNodeRunOnWhenItsClockIsSetRight() throws InterruptedException {
        try (TestCluster cluster = TestCluster.durable(root, 0)) {
            cluster.reserve();
            error = Duration.ofDays(1);
            cluster.node(0).wallClock(clock).start();
            Timers timers = Timers.of(cluster.connect(), 0).setForAnHour();

            error = Duration.ZERO;
            timers.assertShortOnesRun();
            cluster.restartAll();
            timers.assertShortOnesRun();
            timers.assertLongOnesWait();
        }
    }
}
