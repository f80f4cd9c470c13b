package io.leasehold.lease.internal.client.call;

import io.leasehold.lease.internal.call.CallConnection;
import io.leasehold.lease.internal.call.Outbox;
import io.leasehold.lease.internal.protocol.MalformedMessageException;
import java.io.IOException;

/// Carries the frames of a client's calls. One thread at a time sends or receives, and one other may wait meanwhile.
interface Pipe {

    /// Passes on the frames that have arrived, and returns whether anything has.
    boolean receive(CallConnection.Receiver receiver) throws IOException, MalformedMessageException;

    /// Sends part or all of `outbox`, and returns whether the pipe has taken anything.
    boolean send(Outbox outbox) throws IOException;

    /// Whether [#send] has left something for which [#await] has to watch the pipe. Any thread may ask.
    boolean needsRoom();

    /// Whether each poll is a system call.
    boolean isSocket();

    /// Whether it has credits to return, and a device that reports a silent peer.
    boolean isQueuePair();

    /// Throws if the peer has gone, where [#receive] would not tell.
    void checkPeer() throws IOException;

    /// Waits until the pipe may be ready, or for [#wake]. It keeps the interrupt status.
    void await(long nanos) throws IOException;

    /// Any thread may call it at any time.
    void wake();

    /// No other thread may be using the pipe. A paused peer can delay this.
    void close() throws IOException;
}
