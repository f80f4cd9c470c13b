package io.leasehold.structures;

import com.google.common.base.Stopwatch;
import io.leasehold.lease.Session;
import io.leasehold.structures.internal.admin.inventory.StructureTypes;
import io.leasehold.structures.internal.client.type.Opener;
import io.leasehold.structures.internal.retry.SystemSources;
import java.util.Random;

/// Time that passes only between [#start] and [#stop], so that a short timeout holds for the step that a test means and for no other.
final class HeldTime {
    private final Stopwatch watch = Stopwatch.createUnstarted();

    Leasehold clientOn(Session session) {
        return new Leasehold(new Opener(() -> session, new SystemSources(this::nanos, new Random(0)), () -> StructureTypes.ALL),
                () -> { });
    }

    private synchronized long nanos() {
        return watch.elapsed().toNanos();
    }

    synchronized void start() {
        watch.start();
    }

    synchronized void stop() {
        watch.stop();
    }
}
