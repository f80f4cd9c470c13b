package io.leasehold.rdma.internal.verbs;

import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.rdma.RdmaProvider;

/// The provider `fake`: the real verbs provider on a [FakeCard]. The device name is the card's model.
public final class FakeCardProvider implements RdmaProvider {
    @Override
    public String name() {
        return "fake";
    }

    @Override
    public RdmaDevice open(DeviceOptions options) {
        return VerbsDevice.open(new FakeCard(FakeCard.Model.valueOf(options.device())), options.withDevice("fake0"));
    }
}
