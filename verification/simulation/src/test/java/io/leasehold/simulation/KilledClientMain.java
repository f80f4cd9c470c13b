package io.leasehold.simulation;

import io.leasehold.structures.Codec;
import io.leasehold.structures.RemoteQueue;
import io.leasehold.testkit.simulation.Simulation;
import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import java.util.concurrent.atomic.AtomicReference;

/// Kills a cluster's client that has a handle open, and prints whether its simulation then becomes garbage.
final class KilledClientMain {
    private KilledClientMain() {
    }

    public static void main(String[] arguments) {
        // The first simulation initialises classes, and a static field may keep that one.
        Reference<Simulation> _ = play();
        Reference<Simulation> second = play();
        System.gc();
        System.out.println("collected: " + second.refersTo(null));
    }

    private static Reference<Simulation> play() {
        Simulation simulation = new Simulation(1);
        simulation.run(() -> {
            Stage stage = new Stage(simulation, 1, 1, new Conditions(4 << 20, 512, 0));
            stage.addNode();
            Client client = stage.client("client");
            AtomicReference<RemoteQueue<Integer>> opened = new AtomicReference<>();
            client.process.start("client", () -> {
                opened.set(RemoteQueue.open(stage.connect(client), "queue", Codec.INT));
                stage.await("its death", () -> false);
            });
            stage.await("the handle", () -> opened.get() != null);
            client.process.kill();
            stage.end();
        });
        return new WeakReference<>(simulation);
    }
}
