package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.leasehold.benchmarks.subject.EtcdCluster;
import io.leasehold.benchmarks.subject.Peer;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ReplicationCommandTest {
    @Test
    @Tag("long")
    void readsWritesAndFailOverAreComparedWithTheBaselines() throws Exception {
        Optional<String> obstacle = EtcdCluster.obstacle().or(Peer.REDIS_JEDIS::obstacle);
        assumeTrue(obstacle.isEmpty(), obstacle::get);

        assertThat(BenchProcess.run("replication", "--parts", "READS,WRITES,FAILOVER", "--links", "TCP", "--keys", "100",
                "--warm-up-seconds", "0", "--rounds", "1", "--turn-millis", "20", "--kills", "1"))
                .containsPattern("reads, 1 in flight +replicated, TCP +[1-9].* etcd\\n")
                .containsPattern("reads, 64 in flight +unreplicated, TCP +[1-9]")
                .containsPattern("writes, 1 in flight +replicated, TCP +[1-9].* etcd\\n")
                .containsPattern("writes, 64 in flight +Redis +[1-9]")
                .containsPattern("fail-over, replicated, TCP: median [1-9]")
                .containsPattern("fail-over, etcd: median [1-9]");
    }

    @Test
    @Tag("long")
    void theLatestValuesAreVerifiedAfterEachRestart() throws Exception {
        assertThat(BenchProcess.run("replication", "--parts", "RESTART", "--entries", "1500", "--overwrites", "1"))
                .containsPattern("pass 1: restart in [0-9.]+ s, 1,500 values verified")
                .containsPattern("pass 2: restart in [0-9.]+ s, 1,500 values verified")
                .containsPattern("clean stop in [0-9.]+ s, start in [0-9.]+ s, 1,500 values verified");
    }

    @Test
    @Tag("system")
    @EnabledOnOs(OS.LINUX)
    void aWriteIsCountedBesideBareRatis() throws Exception {
        // A majority syncs a lone write, which takes a message to a follower and one back. Each of them copies the value.
        String twoOrMore = " +([2-9]|[1-9][0-9]+)\\.[0-9]+";
        String counts = "( +[1-9][0-9,.]*){5}" + twoOrMore.repeat(3) + "\\n";
        assertThat(BenchProcess.run("replication", "--parts", "COUNTS", "--writers", "1", "--warm-up-seconds", "0", "--rounds", "1",
                "--turn-millis", "20"))
                .containsPattern("65,536 B +1 +bare Ratis" + counts)
                .containsPattern("65,536 B +1 +replicated, TCP" + counts)
                .containsPattern("100 B 1 in flight, bare Ratis: .*SegmentedRaftLogWorker [1-9]");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--kills=0", "--entries=100,1", "--value-bytes=7", "--links=LOCAL", "--writers=0", "--writers=1,1001"})
    void aWrongOptionIsRefused(String option) {
        assertThat(Bench.commandLine().execute("replication", option)).isEqualTo(2);
    }
}
