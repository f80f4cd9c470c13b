package io.leasehold.trials.replicated;

import io.leasehold.lease.DurableNode;
import io.leasehold.testkit.simulation.FaultyPackage;
import io.leasehold.testkit.simulation.PlantedFault;
import io.leasehold.testkit.simulation.PlantedFault.Change;
import java.util.List;

/// What durable nodes do wrong on purpose, to show that the trials notice.
public enum Mutant {
    /// Nothing.
    NONE,
    /// A new leader writes while an authority of the last one may still hold.
    NO_WAIT,
    /// A command that a client sends again runs again.
    NO_DEDUPLICATION;

    private static final String MODULE = "io.leasehold.replication.";

    private List<PlantedFault> faults() {
        return switch (this) {
            case NONE -> List.of();
            case NO_WAIT -> List.of(PlantedFault.in(MODULE + "raft.Gate.pass", "hasWaited", Change.SKIPPED_AS_TRUE));
            case NO_DEDUPLICATION -> List.of(PlantedFault.in(MODULE + "state.Machine.run", "instead", Change.SKIPPED));
        };
    }

    /// What starts such a node. Ratis loads its transport by name, from the first context class loader that it meets, so a JVM can have
    /// only one mutant.
    DurableNode.Factory factory() throws ReflectiveOperationException {
        if (this == NONE) {
            return DurableNode::start;
        }
        ClassLoader faulty = new FaultyPackage(Class.forName(MODULE + "ReplicationNode"), faults());
        Thread.currentThread().setContextClassLoader(faulty);
        return faulty.loadClass(MODULE + "ReplicationNode$Starter").asSubclass(DurableNode.Factory.class).getConstructor().newInstance();
    }
}
