package io.leasehold.structures.internal.format.machine;

import io.leasehold.structures.internal.replicated.protocol.Spec;
import java.util.List;

/// Holds the settings of a machine by their meanings. A [Spec] packs them into the fields that 0.2.0 has, and only [#of] unpacks them.
/// A setting that the kind lacks is 0 or empty.
///
/// @param type the [signature][Spec#signature] of its code
/// @param codec that of a work queue's jobs
/// @param shapeDigest that of the evolving records in a priority queue or a graph
public record MachineSettings(List<String> type, String codec, long capacity, long visibilityMicros, int maxDeliveries, long shapeDigest) {
    /// Throws [IllegalArgumentException] for a spec that a client has made up.
    public static MachineSettings of(Spec spec) {
        return spec.isWorkQueue() ? new MachineSettings(spec.type(), spec.codecs().get(1), spec.capacity(), spec.visibilityMicros(),
                Integer.parseInt(spec.codecs().get(2)), 0)
                : new MachineSettings(spec.type(), "", 0, 0, 0, spec.isKeyed() ? spec.capacity() : 0);
    }
}
