package io.leasehold.rdma;

/// Opens devices of one kind; found by [java.util.ServiceLoader].
public interface RdmaProvider {
    /// The name by which [DeviceOptions#provider()] selects it.
    String name();

    /// Opens a device.
    ///
    /// @throws RdmaException if there is none, or an option is out of range; the message names the remedy
    RdmaDevice open(DeviceOptions options);

    /// Opens a device that secures all its TCP connections.
    ///
    /// @throws RdmaException with [RdmaError#UNSUPPORTED] if the provider cannot
    default RdmaDevice open(DeviceOptions options, Tls tls) {
        if (tls.isEnabled()) {
            throw new RdmaException(RdmaError.UNSUPPORTED, "the provider '" + name() + "' has no TLS");
        }
        return open(options);
    }
}
