package io.leasehold.trials;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.leasehold.lease.MemoryNode;
import io.leasehold.testsupport.Jvm;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// A JVM that refuses the cache of `bin/test` is only slower, so no other test would notice.
@Timeout(120)
final class AotCacheTest {
    static void main() {
        IO.println(MemoryNode.class);
    }

    @Test
    void aChildLoadsTheLibraryFromTheCache() throws IOException {
        assumeTrue(System.getProperty("sun.java.command").startsWith("io.leasehold.runner."), "only bin/test makes a cache");
        Process child = Jvm.of(AotCacheTest.class).options("-Xlog:class+load").start();
        assertThat(child.inputReader(StandardCharsets.UTF_8).lines().filter(line -> line.contains("lease.MemoryNode source")))
                .singleElement().asString().endsWith("shared objects file");
    }
}
