package io.leasehold.trials.replicated;

import io.leasehold.rig.Child;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteLock;
import io.leasehold.trials.driver.FencedResource;
import java.io.BufferedReader;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/// The strikes at a process that holds a lock.
final class HolderFaults {
    private static final String NAME = "struck";
    /// Longer than a hold lasts without a renewal.
    private static final Duration PAUSE = Duration.ofSeconds(7);

    private HolderFaults() {
    }

    /// Pauses or kills the holder. A rival must get the lock, and a holder that wakes up fenced off must know of its loss.
    static void strike(Round round, boolean kills) throws IOException, InterruptedException {
        FencedResource resource = new FencedResource();
        try (Leasehold client = round.nodes().connect();
                Child holder = Child.start(HolderMain.class, round.nodes().list(), NAME)) {
            BufferedReader said = holder.output();
            long token = Long.parseLong(said.readLine());
            resource.write(token);
            if (kills) {
                holder.kill();
            } else {
                holder.pause(PAUSE);
            }
            RemoteLock rival = client.lock(NAME);
            if (!rival.tryLock(TestCluster.LONG.toSeconds(), TimeUnit.SECONDS)) {
                throw new AssertionError("the lock has stayed with a holder that does not renew it");
            }
            FencedResource.requireGrowth(resource.highest(), rival.token());
            resource.write(rival.token());
            holder.tell("");
            if (!kills && !resource.write(token) && !"false".equals(said.readLine())) {
                throw resource.twoHolders(token);
            }
        }
    }
}
