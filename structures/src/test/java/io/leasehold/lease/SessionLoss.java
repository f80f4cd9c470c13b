package io.leasehold.lease;

import io.leasehold.lease.internal.client.control.SessionState;
import java.time.Duration;

/// Ends sessions as an outage does, on any link.
public final class SessionLoss {
    private SessionLoss() {
    }

    /// Has the client give up the session that is open at `node` now. The node does not learn of that.
    public static void giveUp(Session session, int node) {
        Session open = session.on(node).successor(Duration.ofSeconds(60));
        open.core().end(SessionState.End.UNREACHABLE, "the test gave the node up", null);
        open.whenEnded().join();
    }
}
