package io.leasehold.lease.internal.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.internal.ledger.Budget;
import io.leasehold.rdma.internal.shared.ProcessLimits;
import io.leasehold.testsupport.Jvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class LimitsTest {
    private static final long MIB = 1 << 20;

    @TempDir
    Path root;

    private Headroom headroom(int descriptorsMax, int open, String tasksMax, int tasks) throws IOException {
        Path self = Files.createDirectories(root.resolve("proc/self/fd")).getParent();
        for (int i = 0; i < open; i++) {
            Files.writeString(self.resolve("fd/" + i), "");
        }
        Files.writeString(self.resolve("limits"), "Max processes             unlimited            unlimited            processes\n"
                + "Max open files            " + descriptorsMax + "                 524288               files\n");
        Files.writeString(self.resolve("status"), "Name:\tjava\nThreads:\t" + tasks + "\n");
        Files.writeString(self.resolve("cgroup"), "0::/system.slice/leasehold.service\n");
        Path group = Files.createDirectories(root.resolve("sys/fs/cgroup/system.slice/leasehold.service"));
        Files.writeString(group.resolve("pids.max"), tasksMax + "\n");
        Files.writeString(group.resolve("pids.current"), tasks + "\n");
        return new Headroom(new ProcessLimits(root, () -> 0));
    }

    @Test
    void newSessionsAreRefusedBeforeTheConnectionsOfOldOnes() throws IOException {
        assertThat(headroom(512, 100, "max", 40).refusalOfSession()).isNull();
        assertThat(headroom(512, 400, "max", 40).refusalOfSession()).contains("512 file descriptors");
        assertThat(headroom(512, 400, "max", 40).refusalOfConnection()).isNull();
        assertThat(headroom(512, 420, "max", 40).refusalOfConnection()).contains("512 file descriptors");
    }

    @Test
    void theTasksOfAUnitCountToo() throws IOException {
        assertThat(headroom(65_536, 0, "1000", 900).refusalOfSession()).contains("1000 threads");
        assertThat(headroom(65_536, 0, "1000", 40).warnings(1024)).singleElement().asString().contains("allows about 133 sessions");
        assertThat(headroom(65_536, 0, "max", 40).warnings(1024)).isEmpty();
    }

    @Test
    void aSystemWithoutProcHasNoLimits() {
        assertThat(new Headroom(new ProcessLimits(root, () -> 0)).refusalOfSession()).isNull();
    }

    @ParameterizedTest
    @CsvSource({"1024, 65536, 1536, true", "1024, 2048, 629, true", "128, 512, 142, true", "256, 512, 128, false"})
    void theHeapFollowsTheMemory_withinTheLimit(long memory, long limit, long heap, boolean fits) {
        NodeSize size = new NodeSize(memory * MIB, limit * MIB);
        assertThat(size.heapBytes()).isEqualTo(heap * MIB);
        assertThat(size.excess(size.heapBytes()).isEmpty()).isEqualTo(fits);
        assertThat(size.cannotStart()).isFalse();
    }

    @Test
    void aNodeThatCannotFitSaysWhatItNeeds() {
        NodeSize size = new NodeSize(512 * MIB, 512 * MIB);
        assertThat(size.cannotStart()).isTrue();
        assertThat(size.excess(size.heapBytes()).orElseThrow()).contains("needs up to 872 MiB", "has only 512 MiB");
    }

    /// Objects could fill half of the memory, and a quarter of the heap, which the JVM made a quarter of the limit.
    @Test
    void whatAnEarlierReleaseHasAdmittedStillFits() {
        for (long limit = 256 * MIB; limit <= 512 * 1024 * MIB; limit *= 2) {
            for (long memory = 16 * MIB; memory < limit; memory += memory / 2) {
                Budget budget = new Budget(new NodeSize(memory, limit).heapBytes(), Runnable::run, () -> 0);
                assertThat(budget.storedRoom()).as("%d in %d", memory, limit).isGreaterThanOrEqualTo(Math.min(memory / 2, limit / 16));
            }
        }
    }

    static final class Starved {
        private Starved() {
        }

        static void main(String[] arguments) throws InterruptedException {
            OutOfMemoryExit.install();
            OutOfMemoryError error = new OutOfMemoryError("unable to create native thread");
            if (arguments[0].equals("logged")) {
                System.getLogger("io.leasehold").log(System.Logger.Level.WARNING, "going on", new IllegalStateException(error));
            } else {
                Thread.ofPlatform().start(() -> {
                    throw error;
                }).join();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"logged", "uncaught"})
    void anOutOfMemoryErrorEndsTheProcess(String how) throws Exception {
        Process process = Jvm.of(Starved.class).shortLived().arguments(how).builder().redirectErrorStream(true).start();
        assertThat(process.inputReader().lines().toList()).contains("leasehold node: OutOfMemoryError; the process ends");
        assertThat(process.waitFor()).isEqualTo(3);
    }
}
