package io.leasehold.structures.internal.protocol.call;

/// An operation of one of the library's machines, as their client sends it.
public interface MachineOperation {
    byte[] encode();

    boolean isQuery();

    /// Whether it waits a while for the last member of 0.3.0 to be upgraded, if that does not know it.
    default boolean awaitsUpgrade() {
        return false;
    }

    /// The failure of any operation that 0.5.0 does not know.
    static UnsupportedOperationException needsCurrent(String what) {
        return new UnsupportedOperationException(what + " had no effect: it needs nodes that are all known to run 0.6.0 or later");
    }

    /// The failure of one that a node does not know.
    static UnsupportedOperationException unknownToNode(String what) {
        return new UnsupportedOperationException(what + " had no effect: it needs nodes that are all newer than 0.3.0");
    }
}
