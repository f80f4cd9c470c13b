package io.leasehold.lease.internal.resident;

import io.leasehold.lease.AccessDeniedException;
import java.util.stream.Stream;

/// Says why a node has not passed a call on to its resident engine. The call has had no effect.
///
/// Released clients expect the reason `NOT_PERMITTED` for each of these, so the last words of the refusal's detail tell them apart.
public enum EngineRefusal {
    /// The heap does not exist any more.
    GONE("the heap of the call is gone"),
    /// The policy does not let the principal read the heap.
    DENIED(", so its engine takes no call"),
    /// The node or the session has no room for another engine.
    NO_ROOM("the node has no room for the heap's engine"),
    /// The node is of 0.5.0 or earlier, or has not decided in time.
    UNSTATED("the heap is gone, or the session may not call its engine");

    private final String ending;

    EngineRefusal(String ending) {
        this.ending = ending;
    }

    /// The last words of the detail.
    public String ending() {
        return ending;
    }

    /// The reason for a failure of [ResidentCaller#callEngine].
    public static EngineRefusal of(AccessDeniedException failure) {
        String message = String.valueOf(failure.getMessage());
        return Stream.of(values()).filter(refusal -> message.endsWith(refusal.ending)).findFirst().orElse(UNSTATED);
    }
}
