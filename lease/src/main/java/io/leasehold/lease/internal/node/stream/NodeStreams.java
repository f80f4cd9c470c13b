package io.leasehold.lease.internal.node.stream;

import io.leasehold.lease.internal.node.call.SessionEngines;
import io.leasehold.lease.internal.node.grant.NodeSession;
import io.leasehold.lease.internal.time.SystemClock;
import io.leasehold.rdma.internal.stream.ByteStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The streams of a node's sessions, one for each, and the loops that serve them. Only the control thread uses it.
public final class NodeStreams {
    private static final System.Logger LOG = System.getLogger(NodeStreams.class.getName());

    private final int node;
    /// The kernel needs about as much time for a call as the loop does.
    private final int loopsMax = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
    private final List<StreamLoop> loops = new ArrayList<>();
    private final Map<NodeSession, Runnable> closers = new HashMap<>();
    private int next;

    public NodeStreams(int node) {
        this.node = node;
    }

    /// Takes over a stream in place of the session's previous one.
    public void add(NodeSession session, SessionEngines tenant, ByteStream stream) {
        end(session);
        try {
            if (next == loops.size()) {
                loops.add(new StreamLoop("leasehold-node-" + node + "-calls-" + next, SystemClock.NANOS));
            }
            closers.put(session, loops.get(next).add(stream, tenant));
            next = (next + 1) % loopsMax;
        } catch (IOException e) {
            LOG.log(System.Logger.Level.WARNING, "the node could not start an event loop, so a client works one-sidedly", e);
            discard(stream);
        }
    }

    /// Closes a stream that the node does not serve.
    public static void discard(ByteStream stream) {
        StreamLoop.closeQuietly(stream);
    }

    /// Closes the session's stream, without waiting.
    public void end(NodeSession session) {
        Runnable closer = closers.remove(session);
        if (closer != null) {
            closer.run();
        }
    }

    /// Returns what closes all streams and waits for the loops, which another thread has to run.
    public AutoCloseable closing() {
        List<StreamLoop> running = List.copyOf(loops);
        return () -> running.forEach(StreamLoop::close);
    }
}
