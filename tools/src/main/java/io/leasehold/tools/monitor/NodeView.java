package io.leasehold.tools.monitor;

import com.google.common.base.Suppliers;
import com.google.common.collect.EvictingQueue;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeReport;
import io.leasehold.rdma.Tls;
import io.leasehold.structures.CacheStats;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.Members;
import io.leasehold.structures.RemoteWorkQueue;
import io.leasehold.structures.StructureInfo;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// What the monitor knows of its node and its cluster. It asks as a client does, and keeps each result for a moment, so that many requests
/// cost the node little. Thread-safe.
final class NodeView implements AutoCloseable {
    private static final Duration FRESH = Duration.ofSeconds(1);
    private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(5);
    private static final int SAMPLES = 720;

    private final MemoryNode node;
    private final Tls tls;
    private final Leasehold client;
    private final InstantSource clock;
    private final Supplier<Result<Members.Member>> members;
    private final Supplier<Result<StructureInfo>> structures;
    private final Supplier<Result<Map.Entry<String, CacheStats>>> caches;
    private final Supplier<Result<Map.Entry<String, RemoteWorkQueue.Counts>>> workQueues;
    private final Supplier<Result<Members.Health>> health;
    private final ScheduledExecutorService sampler =
            Executors.newSingleThreadScheduledExecutor(Thread.ofPlatform().daemon().name("leasehold-monitor").factory());
    // Guarded by itself.
    private final EvictingQueue<Sample> history = EvictingQueue.create(SAMPLES);

    /// @param failure empty if there is none
    record Result<T>(List<T> items, String failure) {
        static <T> Result<T> of(Supplier<List<T>> asking) {
            try {
                return new Result<>(asking.get(), "");
            } catch (LeaseException | IllegalStateException e) {
                return new Result<>(List.of(), String.valueOf(e.getMessage()));
            }
        }
    }

    record Sample(Instant time, NodeReport report) {
    }

    /// @param client of `node`, which this closes
    NodeView(MemoryNode node, Tls tls, Leasehold client, InstantSource clock) {
        this.node = node;
        this.tls = tls;
        this.client = client;
        this.clock = clock;
        members = Suppliers.memoizeWithExpiration(() -> Result.of(() -> isDurable() ? client.members().list() : List.of()), FRESH);
        structures = Suppliers.memoizeWithExpiration(() -> Result.of(client::list), FRESH);
        caches = Suppliers.memoizeWithExpiration(() -> Result.of(() -> List.copyOf(CacheStats.atNode(client).entrySet())), FRESH);
        workQueues = Suppliers.memoizeWithExpiration(
                () -> Result.of(() -> List.copyOf(RemoteWorkQueue.countsAtNode(client, ledGroups()).entrySet())), FRESH);
        health = Suppliers.memoizeWithExpiration(
                () -> Result.of(() -> isDurable() ? client.members().health(node.number()).stream().toList() : List.of()), FRESH);
    }

    void start() {
        Future<?> _ = sampler.scheduleWithFixedDelay(() -> now().items.forEach(sample -> {
            synchronized (history) {
                history.add(sample);
            }
        }), 0, SAMPLE_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    MemoryNode node() {
        return node;
    }

    boolean isDurable() {
        return client.session().isDurable();
    }

    /// The node's report, unless its control thread does not respond.
    Result<Sample> now() {
        return Result.of(() -> List.of(new Sample(clock.instant(), node.report())));
    }

    /// The last hour, the oldest first.
    List<Sample> history() {
        synchronized (history) {
            return List.copyOf(history);
        }
    }

    Result<Members.Member> members() {
        return members.get();
    }

    Result<StructureInfo> structures() {
        return structures.get();
    }

    Result<Map.Entry<String, CacheStats>> caches() {
        return caches.get();
    }

    Result<Map.Entry<String, RemoteWorkQueue.Counts>> workQueues() {
        return workQueues.get();
    }

    private Set<Integer> ledGroups() {
        return ownReplicas().stream().filter(replica -> replica.group() > 0 && replica.leader() == node.number())
                .map(Members.Replica::group).collect(Collectors.toSet());
    }

    /// Empty if the node is not durable, or does not say.
    Optional<Members.Health> health() {
        return health.get().items.stream().findAny();
    }

    List<Members.Replica> ownReplicas() {
        return members().items.stream().filter(member -> member.node() == node.number()).flatMap(member -> member.replicas().stream())
                .toList();
    }

    /// How many days the node's certificate is still valid, if it has one; negative once it has expired.
    Optional<Double> certificateDaysLeft() {
        return tls.expiry().map(expiry -> (double) Duration.between(clock.instant(), expiry).toMillis() / Duration.ofDays(1).toMillis());
    }

    /// Why the node cannot serve; empty if it can.
    String trouble() {
        // The monitor's own session does not pass through TLS, and would not notice.
        Optional<Instant> expired = tls.expiry().filter(clock.instant()::isAfter);
        if (expired.isPresent()) {
            return "the node's certificate expired at " + expired.get();
        }
        String failure = now().failure;
        if (!failure.isEmpty() || !isDurable()) {
            return failure;
        }
        List<String> troubles = health().map(Members.Health::troubles).orElse(List.of());
        if (!troubles.isEmpty()) {
            return String.join("; ", troubles);
        }
        List<Members.Replica> own = ownReplicas();
        return own.isEmpty() ? "the node has not joined its cluster" : own.stream().filter(replica -> replica.leader() < 0)
                .map(replica -> "group " + replica.group() + " has no leader").collect(Collectors.joining("; "));
    }

    @Override
    public void close() {
        sampler.shutdownNow();
        client.close();
    }
}
