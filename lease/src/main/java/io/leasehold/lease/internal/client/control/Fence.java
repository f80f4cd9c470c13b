package io.leasehold.lease.internal.client.control;

import io.leasehold.lease.LeaseExpiredException;
import io.leasehold.lease.SessionOptions;
import io.leasehold.lease.internal.protocol.ControlMessage.Goodbye;
import io.leasehold.lease.internal.protocol.ControlMessage.Hello;
import io.leasehold.lease.internal.time.SystemClock;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.RdmaDevice;

/// Ends a session that its client has given up, and that the node may still serve.
public final class Fence {
    private Fence() {
    }

    /// Returns when the node refuses every request of the session that `hello` introduces. The fence rejoins the session on a new
    /// control queue pair and says goodbye, which a node of any version understands.
    ///
    /// @throws RuntimeException if the node did not confirm that
    public static void endSession(RdmaDevice device, EndpointAddress node, Hello hello, SessionOptions options) {
        long deadlineNanos = SystemClock.NANOS.getAsLong() + SystemClock.nanosOf(options.connectTimeout());
        try (Connector connector = new Connector(device, false, node, hello.session(), options, Long.BYTES)) {
            ControlChannel control = new ControlChannel(connector, new SessionState(node),
                    new ClusterClock(options.clock(), options.drift()), new CallbackQueue());
            try {
                control.skipUsedRequestIds();
                control.open(hello, deadlineNanos);
                control.resume();
                control.call("ending the previous session", new Goodbye(), deadlineNanos);
            } catch (LeaseExpiredException _) {
                // The node has ended the session already.
            } finally {
                control.close();
            }
        }
    }
}
