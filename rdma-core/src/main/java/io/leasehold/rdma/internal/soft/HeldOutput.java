package io.leasehold.rdma.internal.soft;

/// What a [TcpWire] has left in its output so that one write carries more. The wire's thread writes it before it sleeps, and a
/// [WireLoop] soon after. Callers hold the send lock, except to ask what is held.
///
/// Requests are held while earlier ones are in flight and that thread is awake, so concurrent posters share a write. The acknowledgement
/// of a SEND waits for the reply that usually follows, as TCP's delayed ACK does.
final class HeldOutput {
    /// After an acknowledgement has waited in vain, so many go out at once.
    private static final int PROMPT_ACKNOWLEDGEMENTS = 16;

    private enum Kind { NOTHING, ACKNOWLEDGEMENT, REQUESTS }

    private volatile Kind held = Kind.NOTHING;
    private int promptLeft;

    boolean hasRequests() {
        return held == Kind.REQUESTS;
    }

    boolean isEmpty() {
        return held == Kind.NOTHING;
    }

    void holdRequests() {
        held = Kind.REQUESTS;
    }

    /// Returns whether to hold an acknowledgement that is alone in the output.
    boolean tryHoldAcknowledgement() {
        if (promptLeft > 0) {
            promptLeft--;
            return false;
        }
        held = Kind.ACKNOWLEDGEMENT;
        return true;
    }

    /// Notes that nothing came that could have shared the write.
    void expire() {
        if (held == Kind.ACKNOWLEDGEMENT) {
            promptLeft = PROMPT_ACKNOWLEDGEMENTS;
        }
    }

    /// Notes that the output is being written.
    void release() {
        if (held != Kind.NOTHING) {
            held = Kind.NOTHING;
        }
    }
}
