package io.leasehold.lease.internal.node.call;

import com.google.common.collect.Comparators;
import com.google.common.collect.LinkedListMultimap;
import com.google.common.collect.ListMultimap;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.call.CallProvider;
import io.leasehold.lease.internal.call.CallConnection;
import io.leasehold.lease.internal.node.fabric.Closer;
import io.leasehold.lease.internal.node.fabric.NodeFabric;
import io.leasehold.lease.internal.node.grant.NodeSession;
import io.leasehold.lease.internal.protocol.ControlMessage.Reason;
import io.leasehold.lease.internal.protocol.Feature;
import io.leasehold.lease.internal.protocol.RefusedException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The call connections of a node, and the providers that they share. Only the control thread uses it.
public final class NodeCalls {
    /// How long a connection reuses the policy's consent, unless the node's leases are shorter.
    private static final Duration PERMIT_TERM = Duration.ofSeconds(1);
    /// One connection of a session is in use. The others are closing, which a paused client can delay.
    private static final int CONNECTIONS_MAX = 4;

    /// Checks a call's target and asks the policy, on the control thread.
    @FunctionalInterface
    public interface Authority {
        Permit permit(NodeSession session, long allocation, int access) throws RefusedException;
    }

    private final Authority authority;
    private final Executor controlThread;
    private final Closer closer;
    private final NodeFabric fabric;
    private final Delegations delegations;
    private final EngineAuthoriser tenants;
    private final Duration permitTerm;
    private final LongSupplier clock;
    private final Providers providers;
    private final boolean isDurable;
    private final ListMultimap<NodeSession, CallServer> servers = LinkedListMultimap.create();

    /// @param replication the provider of a durable node
    public NodeCalls(NodeOptions options, NodeFabric fabric, @Nullable CallProvider replication, EngineAuthoriser tenants,
            Authority authority, Executor controlThread, Closer closer) {
        providers = new Providers(replication);
        isDurable = replication != null;
        this.tenants = tenants;
        this.fabric = fabric;
        delegations = new Delegations(fabric, options.clock());
        this.authority = authority;
        this.controlThread = controlThread;
        this.closer = closer;
        permitTerm = permitTerm(options);
        clock = options.clock();
    }

    static Duration permitTerm(NodeOptions options) {
        return Comparators.min(PERMIT_TERM, options.maxTerm());
    }

    /// What the node offers, as private data.
    public byte[] features() {
        return Feature.encode(isDurable, tenants.providerName() != null, fabric.isSoftware());
    }

    public EngineAuthoriser tenants() {
        return tenants;
    }

    public Delegations delegations() {
        return delegations;
    }

    /// Takes over a connection that is about to be accepted, in place of the session's previous one.
    ///
    /// @return why the node refuses it, or `null`
    public @Nullable String add(NodeSession session, CallConnection connection) {
        end(session);
        if (servers.get(session).size() >= CONNECTIONS_MAX) {
            return CONNECTIONS_MAX + " earlier call queue pairs of the session are still being closed; try again later";
        }
        CallServer server = new CallServer(connection);
        Permits permits = new Permits(scope -> permit(session, scope), controlThread, server, permitTerm, clock);
        servers.put(session, server);
        LeaseAccesses accesses = new LeaseAccesses(session, fabric, controlThread);
        EngineCalls engine = new EngineCalls(tenants.providerName(), tenants.of(session), server);
        BufferQuota quota = new BufferQuota(session.account.payer());
        server.start(new CallDispatcher(providers, permits, delegations.of(session), accesses, engine, quota, session.calls, server),
                () -> controlThread.execute(() -> servers.get(session).remove(server)));
        return null;
    }

    private Permit permit(NodeSession session, Permits.Scope scope) throws RefusedException {
        if (session.ended) {
            throw new RefusedException(Reason.SESSION_ENDED, "the session has ended");
        }
        return authority.permit(session, scope.allocation(), scope.access());
    }

    /// Cancels the calls of `session` and closes its connection, without waiting.
    public void end(NodeSession session) {
        servers.get(session).forEach(this::stop);
    }

    /// Closes a connection that was added, but could not be accepted.
    public void drop(CallConnection connection) {
        servers.values().stream().filter(server -> server.serves(connection)).forEach(this::stop);
    }

    private void stop(CallServer server) {
        if (server.stop()) {
            // The closer is how the node waits for connections before it counts or frees its device's resources.
            closer.close(server::awaitEnd, () -> { });
        }
    }

    /// Closes the providers once all connections have closed, without waiting.
    public void close() {
        List<CallServer> remaining = List.copyOf(servers.values());
        remaining.forEach(CallServer::stop);
        tenants.close();
        closer.close(() -> {
            remaining.forEach(CallServer::awaitEnd);
            providers.close();
        }, () -> { });
    }
}
