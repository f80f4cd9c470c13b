package io.leasehold.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.MapMaker;
import io.leasehold.testkit.simulation.Simulation;
import io.leasehold.testkit.simulation.SimulationJvm;
import java.io.IOException;
import java.lang.ref.Cleaner;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A simulation goes the same way whenever the garbage collector runs.
final class GarbageTest {
    private static final Cleaner CLEANER = Cleaner.create();

    /// Exits with 0 if what a simulated thread refers to weakly lives as long as the simulation, and no longer.
    public static void main(String[] arguments) {
        AtomicReference<Object> handle = new AtomicReference<>(new Object());
        WeakReference<Object> cleaned = new WeakReference<>(handle.get());
        new Simulation(1).run(() -> {
            WeakReference<Object> weak = new WeakReference<>(new Object());
            Map<Object, Object> map = new MapMaker().weakKeys().weakValues().makeMap();
            map.put(new Object(), new Object());
            CLEANER.register(handle.getAndSet(null), () -> { });

            System.gc();

            assertThat(weak.get()).isNotNull();
            assertThat(map.values().iterator()).hasNext();
            assertThat(cleaned.get()).isNotNull();
        });
        System.gc();
        System.exit(cleaned.get() == null ? 0 : 1);
    }

    @Test
    void noWeakReferenceIsClearedBeforeTheEnd(@TempDir Path directory) throws IOException, InterruptedException {
        Process process = SimulationJvm.of(directory, GarbageTest.class, List.of()).start();
        try {
            assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
            assertThat(process.exitValue()).isZero();
        } finally {
            process.destroyForcibly();
        }
    }
}
