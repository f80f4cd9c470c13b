package io.leasehold.lease.internal.node;

import io.leasehold.lease.internal.node.grant.ControlConnection;
import io.leasehold.lease.internal.node.grant.IdTable;
import io.leasehold.lease.internal.node.grant.NodeSession;
import io.leasehold.lease.internal.protocol.ControlCodec;
import io.leasehold.lease.internal.protocol.ControlCodec.Frame;
import io.leasehold.lease.internal.protocol.ControlMessage.Request;
import io.leasehold.lease.internal.protocol.LeaseMessage;
import io.leasehold.lease.internal.protocol.MalformedMessageException;
import io.leasehold.rdma.CompletionQueue;
import io.leasehold.rdma.WorkCompletion;
import io.leasehold.rdma.WorkCompletionOpcode;
import java.lang.System.Logger.Level;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Takes what arrives on the control queue pairs of one [Server], under its lock.
///
/// It serves requests to acquire and to relinquish leases at once. It keeps any other request for the control thread, and with it the
/// later ones of that connection, which thus stay in order.
final class ControlQueue {
    private static final int COMPLETIONS_A_TURN = 256;
    private static final System.Logger LOG = System.getLogger(ControlQueue.class.getName());

    /// A request for the control thread.
    record Kept(ControlConnection connection, long requestId, Request request, long arrivedNanos) {
    }

    private final CompletionQueue completions;
    private final LeaseDesk desk;
    private final LongSupplier clock;
    private final WorkCompletion completion = new WorkCompletion();
    private final ByteBuffer bytes = ByteBuffer.allocate(ControlCodec.MESSAGE_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    private final LeaseMessage asked = new LeaseMessage();
    private final IdTable<ControlConnection> connections = new IdTable<>(ControlConnection::serial);
    private final ArrayDeque<Kept> kept = new ArrayDeque<>();
    /// Connections that something was sent on, or that have failed, since the last flush.
    private final ArrayDeque<ControlConnection> touched = new ArrayDeque<>();
    /// Those of them that have failed, or are to go.
    private final ArrayDeque<ControlConnection> departing = new ArrayDeque<>();
    private long taken;
    private boolean isBehind;

    ControlQueue(CompletionQueue completions, LeaseDesk desk, LongSupplier clock) {
        this.completions = completions;
        this.desk = desk;
        this.clock = clock;
    }

    void add(ControlConnection connection) {
        connections.add(connection);
    }

    void remove(ControlConnection connection) {
        connections.remove(connection.serial());
    }

    void touch(ControlConnection connection) {
        touched.add(connection);
    }

    /// How many completions were taken since the node was started.
    long taken() {
        return taken;
    }

    /// Whether the last poll has left completions in the queue.
    boolean isBehind() {
        return isBehind;
    }

    /// Whether a message that had arrived when [#taken()] was `before` may still be unread. No such message is left once the queue's whole
    /// capacity has been polled since then.
    boolean mayHoldMessageSince(long before) {
        return isBehind && taken - before < completions.capacity();
    }

    boolean needsControlThread() {
        return !kept.isEmpty() || !departing.isEmpty();
    }

    /// Takes what has arrived, and what was sent.
    ///
    /// @param controlThread serves the other requests, if the caller is that thread
    void poll(long nowNanos, @Nullable Consumer<Kept> controlThread) {
        isBehind = true;
        for (int served = 0; served < COMPLETIONS_A_TURN;) {
            if (controlThread != null && !kept.isEmpty()) {
                Kept next = kept.remove();
                next.connection.kept--;
                // Also if the connection has failed since: a goodbye is followed by the end of its queue pair.
                controlThread.accept(next);
                continue;
            }
            if (kept.size() >= COMPLETIONS_A_TURN) {
                return;
            }
            if (!completions.poll(completion)) {
                isBehind = false;
                return;
            }
            taken++;
            // A connection that has failed leaves completions behind. They do not count, or whoever connects and breaks off
            // faster than they are taken could fill the queue.
            ControlConnection connection = connections.get(ControlConnection.serialOf(completion.id()));
            if (connection != null && !connection.isFailed()) {
                take(connection, nowNanos);
                served++;
            }
        }
    }

    private void take(ControlConnection connection, long nowNanos) {
        if (!completion.succeeded()) {
            LOG.log(Level.DEBUG, "a control queue pair failed: {0}", completion);
            connection.fail();
        } else if (completion.opcode() == WorkCompletionOpcode.SEND) {
            connection.sent(completion.id());
        } else if (completion.opcode() == WorkCompletionOpcode.RECV) {
            connection.receive(completion.id(), completion.byteLength(), bytes.array());
            if (!serveLeases(connection, nowNanos)) {
                keep(connection);
            }
        } else {
            LOG.log(Level.WARNING, "a client wrote where it may only send; its control queue pair is closed: {0}", completion);
            connection.fail();
        }
    }

    private boolean serveLeases(ControlConnection connection, long nowNanos) {
        NodeSession session = connection.session();
        if (session == null || session.ended || connection.kept > 0 || !asked.read(bytes.clear().limit(completion.byteLength()))
                || desk.needsControlThread(asked)) {
            return false;
        }
        session.see(nowNanos);
        if (connection.isNew(session, asked.requestId)) {
            desk.serve(session, asked, nowNanos);
        }
        return true;
    }

    private void keep(ControlConnection connection) {
        try {
            Frame frame = ControlCodec.decode(MemorySegment.ofArray(bytes.array()).asSlice(0, completion.byteLength()));
            if (!(frame.message() instanceof Request request)) {
                throw new MalformedMessageException("a reply, where a request was expected");
            }
            connection.kept++;
            kept.add(new Kept(connection, frame.requestId(), request, clock.getAsLong()));
        } catch (MalformedMessageException e) {
            LOG.log(Level.WARNING, "a client sent what is no request; its control queue pair is closed: {0}", e.getMessage());
            connection.fail();
        }
    }

    /// Sends what is to be sent.
    void flush() {
        for (ControlConnection connection = touched.poll(); connection != null; connection = touched.poll()) {
            connection.flush();
            if (connection.isFailed() || connection.isLeaving()) {
                departing.add(connection);
            }
        }
    }

    /// Shows the control thread the connections that have failed, or are to go.
    void takeDeparting(Consumer<ControlConnection> found) {
        for (ControlConnection connection = departing.poll(); connection != null; connection = departing.poll()) {
            found.accept(connection);
        }
    }
}
