package io.leasehold.lease.internal.node.call;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.internal.ledger.Payer;
import io.leasehold.lease.internal.node.grant.NodeSession;
import io.leasehold.lease.internal.resident.GrowingBuffer;
import io.leasehold.lease.internal.resident.LocalEngineRegistry.Entrance;
import io.leasehold.lease.internal.resident.NoInline;
import io.leasehold.lease.internal.resident.ResidentMemory;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Leads one session to the resident engines, whichever link its calls take. Thread-safe.
public final class SessionEngines implements Entrance {
    private static final int RESPONSE_BYTES = 256;
    /// A node that is closing runs no more tasks.
    private static final long ADMISSION_SECONDS = 5;

    final NodeSession session;
    private final EngineAuthoriser tenants;
    /// In the order of their heaps' ids. Only the control thread replaces it.
    private volatile EnginePermit[] tenancies = {};

    SessionEngines(NodeSession session, EngineAuthoriser tenants) {
        this.session = session;
        this.tenants = tenants;
    }

    /// Has the engine of the heap `allocation` serve a request on this thread. It allocates nothing.
    ///
    /// @param isUpdate whether the client accepts that the call changes something
    /// @return false if the session has to be [admitted][#admit] first
    public boolean serve(long allocation, ByteBuffer request, boolean isUpdate, GrowingBuffer response) {
        EnginePermit tenancy = find(allocation);
        boolean isServed = tenancy != null && tenancy.serve(request, isUpdate, response);
        if (isServed) {
            session.calls.increment();
        }
        return isServed;
    }

    /// The session's principal.
    public Payer payer() {
        return session.account.payer();
    }

    /// Has the control thread ask the policy, and then run `decided`, whatever the decision.
    public void admit(long allocation, Runnable decided) {
        tenants.admitSoon(this, allocation, decided);
    }

    /// Serves a request, or returns `null` if the session has to be admitted first.
    byte @Nullable [] respond(long allocation, byte[] request, boolean isUpdate) {
        GrowingBuffer response = new GrowingBuffer(RESPONSE_BYTES);
        return serve(allocation, ByteBuffer.wrap(request), isUpdate, response)
                ? Arrays.copyOf(response.bytes().array(), response.bytes().position()) : null;
    }

    @Override
    public byte[] call(long allocation, byte[] request) {
        byte[] response = respond(allocation, request, true);
        if (response == null) {
            awaitDecision(allocation);
            response = respond(allocation, request, true);
        }
        return response == null ? new byte[0] : response;
    }

    @Override
    public boolean visit(long allocation, NoInline.Step<ResidentMemory, RuntimeException> work) {
        EnginePermit tenancy = find(allocation);
        if (tenancy == null || !tenancy.isAdmitted()) {
            awaitDecision(allocation);
            tenancy = find(allocation);
        }
        return tenancy != null && tenancy.visit(work);
    }

    private void awaitDecision(long allocation) {
        CountDownLatch decided = new CountDownLatch(1);
        admit(allocation, decided::countDown);
        boolean _ = Uninterruptibles.awaitUninterruptibly(decided, ADMISSION_SECONDS, TimeUnit.SECONDS);
    }

    @Nullable EnginePermit find(long allocation) {
        EnginePermit[] all = tenancies;
        int index = indexIn(all, allocation);
        return index < all.length && all[index].heap.id() == allocation ? all[index] : null;
    }

    /// Where the tenancy of a heap is, or belongs.
    private static int indexIn(EnginePermit[] all, long allocation) {
        int low = 0;
        int high = all.length;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (all[middle].heap.id() < allocation) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    List<EnginePermit> tenancies() {
        return Arrays.asList(tenancies);
    }

    void add(EnginePermit added) {
        List<EnginePermit> all = new ArrayList<>(tenancies());
        all.add(indexIn(tenancies, added.heap.id()), added);
        tenancies = all.toArray(EnginePermit[]::new);
    }

    void remove(EnginePermit removed) {
        List<EnginePermit> all = new ArrayList<>(tenancies());
        all.remove(indexIn(tenancies, removed.heap.id()));
        tenancies = all.toArray(EnginePermit[]::new);
    }
}
