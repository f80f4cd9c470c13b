package io.leasehold.lease.internal.client.session;

import io.leasehold.lease.Placement;
import java.util.List;

/// A session's only node; or one of those of a cluster, seen alone.
///
/// @param core the connection
/// @param owned whether closing ends it
public record OneNode(SessionCore core, boolean owned) implements SessionNodes {
    @Override
    public SessionCore at(int node) {
        return known(node).resumed();
    }

    @Override
    public ResumableSession known(int node) {
        if (node != core.node()) {
            throw new IllegalArgumentException("node " + node + " is not node " + core.node()
                    + ", which this session is connected to; connect to a cluster to reach several");
        }
        return core.resumable();
    }

    @Override
    public SessionCore only(String operation) {
        return core.resumable().current();
    }

    @Override
    public SessionCore any() {
        return core;
    }

    @Override
    public List<Integer> order(Placement placement) {
        return List.of(placement instanceof Placement.On(int node) ? at(node).node() : core.node());
    }

    @Override
    public boolean seemsWell(int node) {
        return core.resumable().isOpen();
    }

    @Override
    public List<Integer> numbers() {
        return List.of(core.node());
    }

    @Override
    public SessionNodes successor(long timeoutNanos) {
        return new OneNode(core.life().successor(timeoutNanos), false);
    }

    @Override
    public boolean isClosed() {
        return core.life().isClosed();
    }

    @Override
    public void close() {
        if (owned) {
            core.life().close();
        }
    }
}
