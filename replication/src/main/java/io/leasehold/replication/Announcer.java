package io.leasehold.replication;

import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.internal.names.Roster;
import io.leasehold.structures.internal.replicated.protocol.Layout;
import java.util.stream.IntStream;

/// Has a node tell its clients who the members are, so that any one address leads them to all. One thread at a time uses it.
final class Announcer {
    private final MemoryNode node;
    private long version;
    private int highest;
    private boolean hasHadPeers;

    Announcer(MemoryNode node) {
        this.node = node;
    }

    void announce(Layout layout) {
        if (layout.version() <= version) {
            return;
        }
        version = layout.version();
        for (Layout.Member member : layout.members()) {
            highest = Math.max(highest, member.node());
            if (member.isActive() || member.isLeaving()) {
                node.announce(member.node(), member.generation(), member.isActive(), member.address());
            }
        }
        // Clients expect a node at each lower number. Beside a node that has always been alone, those may be of another kind.
        hasHadPeers |= layout.members().size() > 1 || layout.members().getFirst().generation() > 0;
        // Once no founder is active, its roles would pass to an unused number before they pass to an added member.
        boolean hasFounder = layout.members().stream().anyMatch(member -> member.isActive() && member.generation() == 0);
        int last = hasFounder ? highest : Math.max(highest, Roster.REGISTRARS - 1);
        IntStream.rangeClosed(0, last).filter(number -> hasHadPeers && layout.member(number).isEmpty())
                .forEach(number -> node.announce(number, version, false, ""));
    }
}
