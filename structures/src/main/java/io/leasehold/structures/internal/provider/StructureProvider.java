package io.leasehold.structures.internal.provider;

import io.leasehold.lease.AccessRight;
import io.leasehold.lease.call.Call;
import io.leasehold.lease.call.CallProvider;
import io.leasehold.lease.call.Delegation;
import io.leasehold.structures.internal.handle.StructureCalls;
import io.leasehold.structures.internal.memory.leased.SystemSources;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/// Serves [StructureCalls] at a node. Thread-safe.
public final class StructureProvider implements CallProvider {
    private static final Set<AccessRight> READ = Set.of(AccessRight.READ);
    private static final Set<AccessRight> CHANGE = Set.of(AccessRight.READ, AccessRight.WRITE, AccessRight.ATOMIC);

    private final Map<Delegation, ServedClient> clients = new ConcurrentHashMap<>();
    /// The bytes of all responses that lanes keep.
    private final AtomicLong keptBytes = new AtomicLong();

    /// For [java.util.ServiceLoader].
    public StructureProvider() {
    }

    @Override
    public String name() {
        return StructureCalls.PROVIDER;
    }

    @Override
    public Set<AccessRight> rights(byte[] request) {
        int headerBytes = request.length < 2 || request[0] != StructureCalls.VERSION ? Integer.MAX_VALUE : switch (request[1]) {
            case StructureCalls.OPEN -> 3;
            case StructureCalls.CLOSE, StructureCalls.QUERY -> 2 + Long.BYTES;
            case StructureCalls.UPDATE -> 3 + 2 * Long.BYTES;
            default -> Integer.MAX_VALUE;
        };
        if (request.length < headerBytes || request.length > StructureCalls.REQUEST_BYTES_MAX) {
            throw new IllegalArgumentException("the request is none of version " + StructureCalls.VERSION + " of the structure calls");
        }
        return request[1] == StructureCalls.UPDATE ? CHANGE : READ;
    }

    @Override
    public CompletableFuture<byte[]> serve(Call call) {
        ServedClient client = clients.get(call.delegation());
        return (client != null ? client : admit(call.delegation())).serve(call);
    }

    // The action cannot fail, so nothing reads the stage that it returns.
    @SuppressWarnings("FutureReturnValueIgnored")
    private ServedClient admit(Delegation delegation) {
        ServedClient client = clients.computeIfAbsent(delegation, _ -> new ServedClient(delegation, keptBytes, SystemSources.NANOS));
        delegation.whenEnded().thenRun(() -> Thread.ofVirtual().name("leasehold-node-delegate").start(() -> {
            client.close();
            clients.remove(delegation, client);
        }));
        return client;
    }

    @Override
    public void close() {
        clients.values().forEach(ServedClient::close);
    }
}
