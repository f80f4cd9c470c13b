package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testsupport.Tier;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ScalingCommandTest {
    @Test
    @Tag("long")
    void sizesAndClientsAreMeasured(@TempDir Path directory) throws Exception {
        assertThat(Bench.commandLine().execute("scaling", "--turn", Tier.of("10", "40"), "--rounds", "1", "--warm-up", "0",
                "--sizes", "1000,3000", "--clients", "1,3", "--out", directory.toString())).isZero();
        assertThat(Files.readString(directory.resolve("scaling.csv")))
                .contains("entries/one at a time/1000 entries,all places remembered,ops/s,1,")
                .contains("entries/64 in flight/3000 entries,no place remembered,ops/s,1,")
                .contains("entries/64 in flight/3000 entries,all places remembered: its memory accesses alone,ops/s,1,")
                .contains("entries/one at a time/1000 entries,no place remembered: its memory accesses alone,ops/s,1,")
                .contains("clients/one at a time/3 clients,shared memory,ops/s,1,");
    }
}
