package io.leasehold.structures.internal.client.earlier;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.structures.internal.client.handle.CallDialect;
import io.leasehold.structures.internal.client.handle.CallRoute;
import io.leasehold.structures.internal.client.memory.LeasedMemory;
import io.leasehold.structures.internal.memory.Access;
import io.leasehold.structures.internal.memory.StaleAccess;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// Calls a node of 0.2.0 to 0.4.0. That does not say why it declines, so whatever fails without effect is left to the one-sided engine.
final class EarlierDialect implements CallDialect {
    static final CallDialect INSTANCE = new EarlierDialect();
    private static final System.Logger LOG = System.getLogger(EarlierDialect.class.getName());
    /// A registered writer sends a heartbeat every 250 ms, whose response is then overdue by half a second.
    private static final long SILENCE_NANOS_MAX = 750_000_000;

    private EarlierDialect() {
    }

    @Override
    public long silenceNanosMax() {
        return SILENCE_NANOS_MAX;
    }

    @Override
    public boolean hasBriefCalls() {
        return false;
    }

    @Override
    public boolean isReady(CallRoute route, boolean writes) {
        return route.open();
    }

    /// Such a node keeps a handle until it is closed.
    @Override
    public void prepareOpen(LeasedMemory memory) {
        memory.noteHolding();
    }

    @Override
    public void prepareUpdate(LeasedMemory memory) {
        memory.prepareUpdate();
    }

    @Override
    public @Nullable ByteBuffer call(CallRoute route, ByteBuffer request, byte type, boolean waitsForMemory) {
        try {
            ByteBuffer response = route.attempt(request, type);
            if (CallRoute.isDone(response)) {
                return response.position(1);
            }
        } catch (OutcomeUnknownException e) {
            throw e;
        } catch (LeaseException e) {
            LOG.log(System.Logger.Level.DEBUG, "a call has failed, so operations stay one-sided for now", e);
        }
        route.backOff();
        return null;
    }

    /// A one-sided read reports an outage, a destroy or a refusal as all structures do.
    @Override
    public void explainDecline(LeasedMemory memory) {
        try (Access access = memory.access()) {
            long _ = access.readWordNow(memory.root());
        } catch (StaleAccess _) {
            // The next read has a new lease.
        }
    }
}
