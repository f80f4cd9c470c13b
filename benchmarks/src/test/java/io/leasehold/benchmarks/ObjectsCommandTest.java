package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class ObjectsCommandTest {
    @Test
    @Tag("long")
    void parallelAndSerialApplyAreCompared_andLeaveTheSameState() throws Exception {
        assertThat(BenchProcess.run("objects", "--rounds", "1", "--steps", "2", "--hashes", "1000", "--items", "100",
                "--warm-up-seconds", "0")).containsPattern("votes +parallel +[1-9]")
                .containsPattern("long, commuting +parallel +[1-9].* serial\\n")
                .contains("state after the same operations: the same", "state of three replicas: the same", "serial, all restarted");
    }

    @Test
    void aWrongOptionIsRefused() {
        assertThat(Bench.commandLine().execute("objects", "--steps=0")).isEqualTo(2);
    }
}
