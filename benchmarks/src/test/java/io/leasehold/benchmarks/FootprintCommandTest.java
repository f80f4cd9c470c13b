package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.leasehold.benchmarks.subject.Peer;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class FootprintCommandTest {
    @Test
    @Tag("long")
    void overwritesIdleConsumersAndGrowthAreMeasured() throws Exception {
        assertThat(BenchProcess.run("footprint", "--figures", "overwrites,idle", "--node-mib", "8", "--turnovers", "1",
                "--idle-seconds", "1", "--wake-ups", "3", "--grow", "300"))
                .containsPattern("overwrites: [1-9][0-9.]+ % of 8 MiB live")
                .containsPattern("idle: [0-9.]+ % of a core .* median wake-up [1-9]")
                .containsPattern("growth: all 300 entries .* take [1-9]");
    }

    @Test
    @Tag("long")
    void entriesAreComparedWithRedis() throws Exception {
        Optional<String> obstacle = Peer.REDIS_JEDIS.obstacle();
        assumeTrue(obstacle.isEmpty(), obstacle::get);
        assertThat(BenchProcess.run("footprint", "--figures", "entries", "--entries", "500"))
                .containsPattern("500 entries take [1-9][0-9.]+ B each, [0-9.]+ times the [1-9][0-9.]+ B in Redis");
    }

    @Test
    void aCountOfZeroIsRefused() {
        assertThat(Bench.commandLine().execute("footprint", "--entries", "0")).isEqualTo(2);
    }
}
