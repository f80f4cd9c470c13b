package io.leasehold.rdma.internal.soft;

import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.rdma.RdmaProvider;
import io.leasehold.rdma.Tls;

/// The software fabric: protected remote memory without RDMA hardware.
public final class SoftProvider implements RdmaProvider {
    /// The name in [DeviceOptions#provider()].
    static final String NAME = "soft";

    /// For [java.util.ServiceLoader].
    public SoftProvider() {
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public RdmaDevice open(DeviceOptions options) {
        return open(options, Tls.NONE);
    }

    @Override
    public RdmaDevice open(DeviceOptions options, Tls tls) {
        return SoftDevice.open(options, tls);
    }
}
