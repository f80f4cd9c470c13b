package io.leasehold.replication.raft;

import java.lang.System.Logger.Level;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.ratis.server.RaftServer;

/// Restarts a follower's election timeout by a private method of Ratis. The public methods do that only for a whole message, which is the
/// cost that [Heartbeats] saves. If a version of Ratis lacks the private method, each group sends its own heartbeats.
final class ElectionTimer {

    private static final Predicate<RaftServer.Division> RESTART = find();

    private ElectionTimer() {
    }

    private static Predicate<RaftServer.Division> find() {
        try {
            Class<?> causes = Class.forName("org.apache.ratis.server.impl.FollowerState$UpdateType");
            // Unlike those of an append, this cause does not count as the start or the end of an operation.
            Field vote = causes.getField("REQUEST_VOTE");
            Method restart = Class.forName("org.apache.ratis.server.impl.RaftServerImpl").getDeclaredMethod("updateLastRpcTime", causes);
            vote.setAccessible(true);
            restart.setAccessible(true);
            Object cause = vote.get(null);
            return division -> {
                try {
                    return restart.invoke(division, cause) instanceof Optional<?> follower && follower.isPresent();
                } catch (ReflectiveOperationException e) {
                    throw new IllegalStateException(e);
                }
            };
        } catch (ReflectiveOperationException | RuntimeException e) {
            System.getLogger(ElectionTimer.class.getName()).log(Level.WARNING, "idle groups cannot share their heartbeats: {0}", e);
            return _ -> false;
        }
    }

    /// Returns false if it has done nothing, as when the replica is no running follower.
    static boolean restart(RaftServer.Division division) {
        return RESTART.test(division);
    }
}
