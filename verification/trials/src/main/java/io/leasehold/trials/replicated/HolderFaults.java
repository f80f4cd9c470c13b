package io.leasehold.trials.replicated;

import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteLock;
import io.leasehold.trials.Child;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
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
        try (Leasehold client = round.nodes().connect(Nodes.TCP);
                Child holder = Child.start(HolderMain.class, String.join(",", round.nodes().network().addresses()), NAME)) {
            BufferedReader said = new BufferedReader(new InputStreamReader(holder.output(), StandardCharsets.UTF_8));
            long token = Long.parseLong(said.readLine());
            resource.write(token);
            if (kills) {
                holder.kill();
            } else {
                holder.stop(PAUSE);
            }
            RemoteLock rival = client.lock(NAME);
            if (!rival.tryLock(Nodes.HANG.toSeconds(), TimeUnit.SECONDS)) {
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
