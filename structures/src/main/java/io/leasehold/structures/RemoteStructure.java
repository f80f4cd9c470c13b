package io.leasehold.structures;

/// A handle of a structure of any kind, which a [Leasehold] client has opened. Only this library implements the interface. Thread-safe.
public interface RemoteStructure extends AutoCloseable {
    /// The name under which the structure was opened, as [Leasehold#describe] takes it. It asks no node, and works on a closed handle.
    String name();

    /// Closes this handle, whose operations then throw [IllegalStateException]. A named structure stays until a client
    /// [destroys][Leasehold#destroy(String)] it. Closing twice is harmless. The shared handle of [Leasehold#lock] ends with its client.
    @Override
    void close();
}
