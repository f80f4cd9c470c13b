package io.leasehold.benchmarks.worker;

import io.leasehold.benchmarks.report.Measured;
import io.leasehold.benchmarks.subject.PlainRing;
import java.nio.file.Path;

/// Sends frames to a `RingEcho` and back, so many at a time, for some time.
public record RunRing(String file, int depth, long nanos) implements Task<Measured> {
    @Override
    public Measured perform(Workbench workbench) throws Exception {
        PlainRing ring = workbench.keep("ring " + file, () -> new PlainRing(Path.of(file), true));
        // It may have gone to sleep.
        ring.exchange(1);
        return Measured.repeat(() -> ring.exchange(depth), depth, nanos);
    }
}
