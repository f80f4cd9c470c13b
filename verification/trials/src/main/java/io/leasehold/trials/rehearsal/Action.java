package io.leasehold.trials.rehearsal;

import com.google.common.base.Ascii;
import io.leasehold.rdma.Link;
import java.util.EnumSet;
import java.util.Set;

/// What an operator does, or what befalls a deployment. [Operator] carries it out.
enum Action {
    REBALANCE, DRAIN, DISCARD, REMOVE_MEMBER, DUMP_AND_RESTORE, COPY_AND_RESTORE, DESTROY, CONFIGURE, INSPECT,
    RESTART, KILL, RESTART_ALL, PAUSE, CUT, STRANGER, WRONG_CLOCK, BUSY_SCHEDULER, INTERRUPTS, FULL_NODE;

    boolean suits(Plan.Deployment deployment) {
        return switch (this) {
            case REBALANCE, DRAIN, DISCARD -> deployment.nodes() > 1;
            case REMOVE_MEMBER -> deployment.isDurable() && deployment.nodes() > 1;
            case COPY_AND_RESTORE -> deployment.isDurable();
            // Clients go by the majority of their list.
            case STRANGER -> deployment.nodes() > 2 && deployment.link() == Link.TCP && !deployment.hasProcesses();
            case WRONG_CLOCK -> deployment.isDurable() && deployment.nodes() > 2 && !deployment.hasProcesses();
            case PAUSE -> deployment.link() == Link.TCP || deployment.hasProcesses();
            case CUT -> deployment.link() == Link.TCP;
            default -> true;
        };
    }

    /// Whether the manual allows both at once. All members must be restored from one backup.
    boolean goesWith(Action other) {
        Set<Action> harmless = EnumSet.of(DESTROY, CONFIGURE, INSPECT, PAUSE, CUT, BUSY_SCHEDULER, INTERRUPTS);
        return (this != COPY_AND_RESTORE || harmless.contains(other)) && (other != COPY_AND_RESTORE || harmless.contains(this))
                && (this != STRANGER || harmless.contains(other)) && (other != STRANGER || harmless.contains(this))
                && (this != WRONG_CLOCK || other != WRONG_CLOCK);
    }

    @Override
    public String toString() {
        return Ascii.toLowerCase(name()).replace('_', '-');
    }
}
