package io.leasehold.replication.raft;

import com.google.common.util.concurrent.Uninterruptibles;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;

/// Has Ratis append an entry, and waits for its reply only while this node leads in that entry's term.
///
/// A leader that steps down while it applies the entry may drop the request. An unbounded wait would then block the group for good.
final class Submission {
    private static final System.Logger LOG = System.getLogger(Submission.class.getName());
    private static final Duration LOOK_PAUSE = Duration.ofMillis(100);

    private Submission() {
    }

    /// Returns nothing if this node cannot tell whether the entry counts.
    static Optional<RaftClientReply> submit(RaftServer.Division division, RaftClientRequest request, long term) {
        DivisionInfo role = division.getInfo();
        try {
            // The server's method of this name would hand the request to another thread.
            Future<RaftClientReply> reply = ((RaftClientAsynchronousProtocol) division).submitClientRequestAsync(request);
            do {
                try {
                    return Optional.of(Uninterruptibles.getUninterruptibly(reply, LOOK_PAUSE));
                } catch (TimeoutException _) {
                    // A slow disk or follower is no reason to give up.
                }
            } while (role.isLeader() && role.getCurrentTerm() == term);
        } catch (IOException | ExecutionException e) {
            LOG.log(System.Logger.Level.DEBUG, () -> division.getMemberId() + " did not commit an entry", e);
        }
        return Optional.empty();
    }
}
