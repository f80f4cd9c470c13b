package io.leasehold.lease.internal.client.session;

import io.leasehold.lease.internal.client.control.Connector;
import io.leasehold.lease.internal.client.control.SessionState;
import io.leasehold.lease.internal.client.view.SessionViews;
import io.leasehold.lease.internal.protocol.ControlMessage.View;
import io.leasehold.lease.internal.protocol.ControlMessage.Viewed;
import io.leasehold.lease.internal.protocol.Feature;
import io.leasehold.lease.internal.resident.LocalEngineRegistry;
import io.leasehold.lease.internal.resident.LocalEngineRegistry.Entrance;
import io.leasehold.rdma.DeviceOptions;
import java.security.SecureRandom;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Lends a session's views what they need of it.
record ViewSource(SessionState state, Connector connector, DeviceOptions device, LongSupplier nodeEpoch, Function<View, Viewed> requests)
        implements SessionViews.Source {
    @Override
    public boolean isOpen() {
        return state.isOpen();
    }

    @Override
    public boolean offersViews() {
        return connector.isOffered(Feature.VIEWS);
    }

    @Override
    public LocalEngineRegistry.@Nullable Entrance entrance() {
        return connector.entrance(nodeEpoch.getAsLong());
    }

    @Override
    public UUID newTicket() {
        SecureRandom secret = new SecureRandom();
        return new UUID(secret.nextLong(), secret.nextLong());
    }

    @Override
    public Viewed ask(View request) {
        return requests.apply(request);
    }
}
