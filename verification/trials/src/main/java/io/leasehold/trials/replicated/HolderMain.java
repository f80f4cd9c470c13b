package io.leasehold.trials.replicated;

import com.google.common.base.Verify;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteLock;
import io.leasehold.trials.driver.TrialProcess;

/// Takes a lock and prints its token. For each line of its input, it then prints whether it still holds the lock.
public final class HolderMain {
    private HolderMain() {
    }

    /// Takes the addresses of the nodes, and the name of the lock.
    public static void main(String[] arguments) {
        TrialProcess.muteWarnings();
        try (Leasehold client = Leasehold.builder().nodes(arguments[0]).options(DurableNodeMain.TCP).connect()) {
            RemoteLock lock = client.lock(arguments[1]);
            Verify.verify(Uninterruptibles.tryLockUninterruptibly(lock, TestCluster.LONG), "the lock stays taken");
            IO.println(lock.token());
            TrialProcess.followParent(_ -> IO.println(lock.isHeldByCurrentThread()));
        }
    }
}
