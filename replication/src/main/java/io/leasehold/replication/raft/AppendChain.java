package io.leasehold.replication.raft;

import java.lang.System.Logger.Level;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.server.RaftServer;

/// Takes a follower's appends off the common pool, which an application that embeds the member may occupy.
///
/// Ratis chains each append to the last one by `thenComposeAsync`, and has no setting for the executor. A stage inherits that from the one
/// before it, so one stage of this kind redirects all later appends. The step only passes its append to another pool of Ratis, so it
/// needs no thread of its own. A version that lacks the private fields keeps the common pool.
final class AppendChain<T> extends CompletableFuture<T> {
    private AppendChain() {
    }

    /// For a replica that has not been sent an append yet.
    @SuppressWarnings("unchecked")
    static void install(RaftServer.Division replica) {
        try {
            Object appends = Wakeup.field(replica.getClass(), "appendLogTermIndices").get(replica);
            if (appends != null) {
                AppendChain<Void> first = new AppendChain<>();
                first.complete(null);
                ((AtomicReference<CompletableFuture<Void>>) Wakeup.field(appends.getClass(), "future").get(appends))
                        .updateAndGet(last -> first.thenCompose(_ -> last));
            }
        } catch (ReflectiveOperationException | RuntimeException e) {
            System.getLogger(AppendChain.class.getName()).log(Level.WARNING, "this version of Ratis appends on the common pool: {0}", e);
        }
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new AppendChain<>();
    }

    @Override
    public Executor defaultExecutor() {
        return Runnable::run;
    }
}
