package io.leasehold.replication;

import io.leasehold.lease.NodeSettings;
import io.leasehold.replication.raft.Timeouts;
import java.time.Duration;

/// For tests that have to wait a timer out. With still shorter ones, a healthy client would be late on busy cores.
final class ShortTimeouts {
    static final Timeouts ALL = new Timeouts(NodeSettings.DEFAULTS.electionTimeout(), Duration.ofMillis(2500), Duration.ofSeconds(4));

    private ShortTimeouts() {
    }
}
