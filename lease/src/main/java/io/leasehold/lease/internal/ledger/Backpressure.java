package io.leasehold.lease.internal.ledger;

import io.leasehold.lease.CapacityException;

/// Distinguishes a call that the node refused for a temporary lack of room from a call that will never fit. The protocol has one reason
/// code for both, and released clients accept no new code, so the text of the message decides.
public final class Backpressure {
    private static final String WORDS = "that the node has left for calls";
    private static final String TOO_LONG_WORDS = "for calls; start it with more --memory or -Xmx";

    private Backpressure() {
    }

    public static String describe(int payloadBytes) {
        return "a payload of " + payloadBytes + " bytes exceeds the room " + WORDS + " on its Java heap; try again in a moment";
    }

    public static boolean isCauseOf(CapacityException refusal) {
        return String.valueOf(refusal.getMessage()).contains(WORDS);
    }

    public static String describeTooLong(int payloadBytes, long heapBytes, long limitBytes) {
        return "a payload of " + payloadBytes + " bytes takes " + heapBytes + " bytes of the node's Java heap, which has " + limitBytes
                + " " + TOO_LONG_WORDS;
    }

    /// Whether the call would not fit even if all others had ended.
    public static boolean isTooLong(CapacityException refusal) {
        return String.valueOf(refusal.getMessage()).contains(TOO_LONG_WORDS);
    }
}
