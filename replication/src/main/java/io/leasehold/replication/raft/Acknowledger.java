package io.leasehold.replication.raft;

import com.google.common.util.concurrent.ForwardingExecutorService;
import java.lang.System.Logger.Level;
import java.lang.reflect.Field;
import java.util.concurrent.ExecutorService;
import org.apache.ratis.server.RaftServer;

/// Lets the thread that has synced a follower's log acknowledge the append itself.
///
/// Ratis hands that step to a pool, and has no setting for it. The pool keeps its other jobs, since those may block. A version that lacks
/// the private field keeps the hand-off.
final class Acknowledger extends ForwardingExecutorService {
    private final ExecutorService pool;
    private final DurabilityBarrier promises;

    private Acknowledger(ExecutorService pool, DurabilityBarrier promises) {
        this.pool = pool;
        this.promises = promises;
    }

    /// For a replica that has not been sent an append yet.
    static void install(RaftServer.Division replica) {
        try {
            Field field = Wakeup.field(replica.getClass(), "serverExecutor");
            field.set(replica, new Acknowledger((ExecutorService) field.get(replica), ((Replica) replica.getStateMachine()).promises()));
        } catch (ReflectiveOperationException | RuntimeException e) {
            System.getLogger(Acknowledger.class.getName()).log(Level.WARNING, "this version of Ratis acknowledges on a pool: {0}", e);
        }
    }

    @Override
    protected ExecutorService delegate() {
        return pool;
    }

    @Override
    public void execute(Runnable job) {
        if (promises.isLogThread()) {
            job.run();
        } else {
            pool.execute(job);
        }
    }
}
