package io.leasehold.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;

/// What befalls clients while they play: they are stopped for moments, for longer than a lease or than their session, cut off, or
/// killed, at any step.
final class Misfortunes {
    private static final long[] PAUSES_MAX_NANOS = {200_000, 5_000_000, 100_000_000, 12_000_000_000L};
    private static final int[] INTERVALS_MICROS = {200, 2_000, 20_000};
    /// After so many during which nobody has begun an operation they come less often: where connections break faster than they are
    /// made nothing happens any more.
    private static final int IN_VAIN_MAX = 8;
    private static final long INTERVAL_MAX_NANOS = 100_000_000;
    private static final int FIRST_DEATH_OPERATIONS = 30;

    private final Stage stage;
    private final SplittableRandom chance;
    private final int deathsMax;

    /// @param deathsMax most clients that are killed
    Misfortunes(Stage stage, int deathsMax) {
        this.stage = stage;
        this.deathsMax = deathsMax;
        chance = stage.chance().split();
    }

    /// Lets them happen until the play is over.
    void happen() {
        int kind = chance.nextInt(4);
        int interval = INTERVALS_MICROS[chance.nextInt(INTERVALS_MICROS.length)];
        int deaths = 0;
        int inVain = 0;
        long operations = 0;
        // The first misfortune comes while most clients still connect, and a client that dies then leaves nothing half done.
        long firstDeath = stage.operations() + chance.nextInt(FIRST_DEATH_OPERATIONS);
        while (stage.goesOn()) {
            inVain = stage.operations() == operations ? inVain + 1 : 0;
            operations = stage.operations();
            int doublings = Math.clamp(inVain - IN_VAIN_MAX, 0, 20);
            LockSupport.parkNanos(Math.min(1_000L * (1 + chance.nextInt(interval)) << doublings, INTERVAL_MAX_NANOS));
            List<Client> living = new ArrayList<>(stage.clients().stream().filter(client -> !client.process.isDead()).toList());
            Client victim = living.get(chance.nextInt(living.size()));
            switch (kind == 3 ? chance.nextInt(3) : kind) {
                case 0 -> pause(victim);
                case 1 -> victim.device.cut(chance.nextInt(4 * stage.nodes().size()));
                default -> {
                    if (deaths < deathsMax && living.size() > 1 && stage.operations() >= firstDeath) {
                        deaths++;
                        victim.process.kill();
                        if (chance.nextBoolean()) {
                            victim.device.cut();
                        }
                    }
                }
            }
        }
    }

    private void pause(Client victim) {
        victim.process.stop();
        LockSupport.parkNanos(1 + chance.nextLong(PAUSES_MAX_NANOS[chance.nextInt(PAUSES_MAX_NANOS.length)]));
        victim.process.resume();
    }
}
