package io.leasehold.lease.internal.node.grant;

import io.leasehold.lease.internal.protocol.LeaseMessage;
import java.util.ArrayDeque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Holds one shard's requests to relinquish leases. The node responds to a request when the rkeys of all its leases are invalid.
public final class PendingReleases {
    private final LeaseRegister register;
    private final ArrayDeque<Release> spare = new ArrayDeque<>();

    private final class Release implements Runnable {
        @Nullable NodeSession session;
        long requestId;
        int left;

        /// Whether this request has named a lease before.
        boolean isLastOf(@Nullable Runnable waiters) {
            return equals(waiters instanceof Both both ? both.last : waiters);
        }

        @Override
        public void run() {
            if (--left == 0) {
                NodeSession asker = Objects.requireNonNull(session);
                session = null;
                spare.push(this);
                asker.answer(requestId, asker.partition.replies.done(requestId));
            }
        }
    }

    /// Several requests that wait for one lease; a session has few that are unanswered.
    private record Both(Runnable last, Runnable earlier) implements Runnable {
        @Override
        public void run() {
            earlier.run();
            last.run();
        }
    }

    PendingReleases(LeaseRegister register) {
        this.register = register;
    }

    /// Ends the leases whose release is piggybacked on a request for new leases. The client gets no response about those releases.
    public void endUnanswered(NodeSession session, LeaseMessage asked) {
        for (int i = 0; i < asked.releasedCount(); i++) {
            NodeLease lease = session.leases.get(asked.released(i));
            if (lease != null) {
                register.end(lease);
            }
        }
    }

    public void relinquish(NodeSession session, LeaseMessage asked) {
        Release release = spare.isEmpty() ? new Release() : spare.pop();
        release.session = session;
        release.requestId = asked.requestId;
        release.left = 1;
        for (int i = 0; i < asked.releasedCount(); i++) {
            // Only the session's own: the ids of others mean nothing here.
            NodeLease lease = session.leases.get(asked.released(i));
            if (lease != null && !release.isLastOf(lease.onEnded)) {
                release.left++;
                lease.onEnded = lease.onEnded == null ? release : new Both(release, lease.onEnded);
                register.end(lease);
            }
        }
        release.run();
    }
}
