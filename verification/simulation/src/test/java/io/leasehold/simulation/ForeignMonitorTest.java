package io.leasehold.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testkit.simulation.Simulation;
import io.leasehold.testkit.simulation.SimulationJvm;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A simulation goes the same way whatever the JVM's own threads do meanwhile.
final class ForeignMonitorTest {
    private static final long HOLD_NANOS = 100_000_000;

    /// A thread that is not simulated has a monitor for a while that a simulated one wants.
    ///
    /// Exits with 0 if that one got it, in one step.
    public static void main(String[] arguments) throws InterruptedException {
        Object monitor = new Object();
        CountDownLatch held = new CountDownLatch(1);
        Thread.ofPlatform().start(() -> {
            synchronized (monitor) {
                held.countDown();
                LockSupport.parkNanos(HOLD_NANOS);
            }
        });
        held.await();
        Simulation simulation = new Simulation(1);
        simulation.run(() -> {
            synchronized (monitor) {
                simulation.elapsedNanos();
            }
        });
        System.exit(simulation.steps() == 1 ? 0 : 1);
    }

    @Test
    void whoWaitsForAThreadOutsideGoesOnAsIfNothingHadBeen(@TempDir Path directory) throws IOException, InterruptedException {
        Process process = SimulationJvm.of(directory, ForeignMonitorTest.class, List.of()).start();
        try {
            assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
            assertThat(process.exitValue()).isZero();
        } finally {
            process.destroyForcibly();
        }
    }
}
