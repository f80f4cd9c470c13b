package io.leasehold.lease;

import com.google.common.base.Preconditions;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.Tls;
import io.leasehold.rdma.text.HostPort;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// How clients reach a node, beyond its [NodeOptions]. Immutable.
public final class NodeSettings {
    /// No TLS, and clients dial the address at which the node listens.
    public static final NodeSettings DEFAULTS = builder().build();

    private final Tls tls;
    private final @Nullable HostPort advertised;

    private NodeSettings(Builder builder) {
        tls = builder.tls;
        advertised = builder.advertised;
    }

    /// Returns a builder with the defaults.
    public static Builder builder() {
        return new Builder();
    }

    /// How the node secures its connections.
    public Tls tls() {
        return tls;
    }

    EndpointAddress advertised(EndpointAddress listening) {
        return advertised == null ? listening
                : new EndpointAddress(listening.provider(), advertised.host(), advertised.port().orElse(listening.port()),
                        listening.device());
    }

    /// Collects the settings. Not thread-safe.
    public static final class Builder {
        private Tls tls = Tls.NONE;
        private @Nullable HostPort advertised;

        private Builder() {
        }

        /// Has the node accept only TLS. If `secured` [authenticates][Tls#authenticates], a client's principal is the one that it proves.
        ///
        /// @throws IllegalArgumentException if it has no certificate
        public Builder tls(Tls secured) {
            Preconditions.checkArgument(!secured.isEnabled() || secured.hasCertificate(), "a node needs a certificate for TLS");
            tls = secured;
            return this;
        }

        /// Sets the address that the node gives to the discovery registry and to its cluster, as `host` or `host:port`. Behind NAT or in a
        /// container that is not the one at which it listens.
        public Builder advertise(String address) {
            advertised = HostPort.parse(Objects.requireNonNull(address, "address"));
            return this;
        }

        /// Returns the settings.
        public NodeSettings build() {
            return new NodeSettings(this);
        }
    }
}
