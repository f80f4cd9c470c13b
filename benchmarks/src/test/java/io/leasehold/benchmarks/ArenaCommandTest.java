package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("system")
final class ArenaCommandTest {
    @Test
    @Tag("long")
    void scansAndScriptsAreMeasured(@TempDir Path directory) throws Exception {
        assertThat(BenchProcess.run("arena", "--turn", "20", "--rounds", "1", "--warm-up", "0", "--scan-mib", "4", "--repeats", "2",
                "--links", "TCP", "--out", directory.toString()))
                .containsPattern("scan, tcp, 64 KiB a call +arena .* lease READs")
                .containsPattern("Lua, heap fits, compute +arena .* lua5.4")
                .containsPattern("Lua, heap fits, allocate +arena .* lua5.4");
    }
}
