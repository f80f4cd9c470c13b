package io.leasehold.structures.internal.node.holds;

import io.leasehold.lease.internal.parking.ParkedRequests;
import io.leasehold.lease.internal.resident.ResidentHolds;
import io.leasehold.structures.internal.protocol.holds.HoldCalls;
import io.leasehold.structures.internal.protocol.holds.HoldRequest;
import io.leasehold.structures.internal.protocol.holds.HoldResponse;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Drives [Holds] at a volatile node, on the thread that has read a request. That thread also completes the watches that the request
/// gives a grant. Not thread-safe.
public final class VolatileHolds implements ResidentHolds {
    private static final int WATCH_MILLIS_MAX = 60_000;

    private final Host host;
    private final Holds holds = new Holds();
    private final Change change = new Change();
    private final ParkedRequests<UUID, Watcher, byte[]> watches = new ParkedRequests<>();
    /// The session by which each client has last called.
    private final Map<UUID, Client> callers = new HashMap<>();
    private final Map<String, Bill> bills = new HashMap<>();
    /// The names whose lines [#advance] has to look at.
    private final Set<String> barred = new LinkedHashSet<>();
    /// When the term ends of each holder that has lost its right. It may not have heard of that, so its successor waits.
    private final Map<String, Long> fenced = new HashMap<>();
    private final Set<UUID> granted = new LinkedHashSet<>();
    private long clientMicros;

    private record Watcher(String principal, long after) {
    }

    /// How many claims a principal has been charged for.
    private record Bill(Client payer, int claims) {
    }

    private final class Change implements Holds.Context {
        @Override
        public long stamp() {
            return host.listenedNanos();
        }

        @Override
        public long nextToken(String name) {
            return host.nextToken(name, clientMicros);
        }

        @Override
        public boolean isBarred(String name) {
            boolean isBarred = fenced.containsKey(name) || host.isBarred(name);
            if (isBarred) {
                barred.add(name);
            }
            return isBarred;
        }

        @Override
        public void noteGrant(UUID client) {
            granted.add(client);
        }
    }

    public VolatileHolds(Host host) {
        this.host = host;
    }

    @Override
    public @Nullable CompletableFuture<byte[]> serve(ByteBuffer bytes, Client caller, boolean mayPark) {
        HoldCalls.Asked asked;
        try {
            asked = Decoder.read(bytes.slice(), HoldCalls.Asked::decode);
        } catch (IllegalArgumentException e) {
            return refusal(HoldCalls.MALFORMED, String.valueOf(e.getMessage()));
        }
        if (!host.isInCharge()) {
            return refusal(HoldCalls.NOT_IN_CHARGE, "the node does not keep the locks of its cluster");
        }
        clientMicros = asked.micros();
        return switch (asked.request()) {
            case HoldRequest.Acquire request -> acquire(request, caller);
            case HoldRequest.Release request -> finish(holds.release(request, caller.principal(), change), caller);
            case HoldRequest.Renew request -> {
                callers.computeIfPresent(request.client(), (_, last) -> last.principal().equals(caller.principal()) ? caller : last);
                yield finish(holds.renew(request, caller.principal(), change), caller);
            }
            case HoldRequest.Watch request -> watch(request, caller.principal(), mayPark);
        };
    }

    private @Nullable CompletableFuture<byte[]> acquire(HoldRequest.Acquire request, Client caller) {
        if (request.permits() != 1 || !host.isName(request.name())) {
            return refusal(HoldCalls.MALFORMED, "the request is for no lock");
        }
        Boolean isAllowed = caller.mayHold(request.name());
        if (isAllowed == null) {
            return null;
        }
        if (!isAllowed) {
            return refusal(HoldCalls.DENIED,
                    "the node's policy does not allow '" + caller.principal() + "' to write NAMED 'lock/" + request.name() + "'");
        }
        if (!request.waits() && host.isInGrace() && holds.rowsOf(request.name()).findAny().isEmpty()) {
            return refusal(HoldCalls.UNDECIDED, "it waits for holders from before a restart or a discard");
        }
        HoldResponse response = holds.acquire(new HoldRequest.Acquire(request.client(), request.ticket(), request.name(), 1,
                host.approve(request.termMillis()), request.waits()), caller.principal(), caller.claimsMax(), change);
        if (response instanceof HoldResponse.Held || response instanceof HoldResponse.Queued) {
            callers.put(request.client(), caller);
        }
        return finish(response, caller);
    }

    private CompletableFuture<byte[]> watch(HoldRequest.Watch request, String principal, boolean mayPark) {
        HoldResponse.Grants now = holds.grantsOf(request.client(), principal, request.after());
        return !mayPark || !now.grants().isEmpty() ? CompletableFuture.completedFuture(encode(now))
                : watches.park(new Watcher(principal, request.after()), List.of(request.client()),
                        TimeUnit.MILLISECONDS.toNanos(Math.clamp(request.millis(), 0, WATCH_MILLIS_MAX)), encode(now));
    }

    private static CompletableFuture<byte[]> refusal(int code, String detail) {
        return CompletableFuture.completedFuture(new HoldCalls.Decided(code, null, detail).toBytes());
    }

    private byte[] encode(HoldResponse response) {
        return new HoldCalls.Decided(host.hasPeers() ? HoldCalls.AMONG_PEERS : HoldCalls.ALONE, response, "").toBytes();
    }

    private CompletableFuture<byte[]> finish(HoldResponse response, Client caller) {
        charge(caller);
        announce();
        return CompletableFuture.completedFuture(encode(response));
    }

    private void charge(Client caller) {
        Bill bill = bills.getOrDefault(caller.principal(), new Bill(caller, 0));
        int claims = holds.countOf(caller.principal());
        if (claims != bill.claims) {
            bill.payer.charge(claims - bill.claims);
            bills.compute(caller.principal(), (_, _) -> claims == 0 ? null : new Bill(caller, claims));
        }
    }

    private void announce() {
        for (UUID client : granted) {
            for (ParkedRequests.Parked<Watcher, byte[]> parked : watches.under(client)) {
                HoldResponse.Grants news = holds.grantsOf(client, parked.request().principal, parked.request().after);
                if (!news.grants().isEmpty()) {
                    parked.response().complete(encode(news));
                }
            }
        }
        granted.clear();
    }

    /// Follows a change that may concern any client.
    private void settle() {
        List.copyOf(bills.values()).forEach(bill -> charge(bill.payer));
        announce();
    }

    /// The client gives up after its term. The rest is the margin for the drift of both clocks.
    private static long endOf(Holds.Term term) {
        return term.stamp() + TimeUnit.MILLISECONDS.toNanos(term.millis()) * 11 / 9;
    }

    @Override
    public boolean advance() {
        long nowNanos = host.listenedNanos();
        List<Holds.Term> terms = holds.terms();
        callers.keySet().retainAll(terms.stream().map(Holds.Term::client).collect(Collectors.toSet()));
        holds.expire(terms.stream().filter(term -> nowNanos - endOf(term) >= 0).toList(), change);
        fenced.values().removeIf(endNanos -> nowNanos - endNanos >= 0);
        List<String> names = List.copyOf(barred);
        barred.clear();
        names.forEach(name -> holds.admit(name, change));
        settle();
        return !barred.isEmpty();
    }

    @Override
    public void review() {
        List<Holds.Row> rows = holds.rows().filter(row -> !callerOf(row).isEntitled(row.name())).toList();
        if (!rows.isEmpty()) {
            Map<UUID, Long> ends = holds.terms().stream().collect(Collectors.toMap(Holds.Term::client, VolatileHolds::endOf));
            rows.stream().filter(row -> row.token() != 0)
                    .forEach(row -> fenced.put(row.name(), Objects.requireNonNull(ends.get(row.client()))));
            holds.revoke(rows, change);
            settle();
        }
    }

    private Client callerOf(Holds.Row row) {
        return Objects.requireNonNull(callers.get(row.client()));
    }

    @Override
    public void destroy(String name) {
        holds.revoke(holds.rowsOf(name).filter(row -> row.token() != 0).toList(), change);
        settle();
    }

    @Override
    public boolean isHeld(String name) {
        return fenced.containsKey(name) || holds.rowsOf(name).limit(1).anyMatch(row -> row.token() != 0);
    }

    @Override
    public boolean isAwaited(String name) {
        return holds.rowsOf(name).anyMatch(row -> row.token() == 0);
    }

    @Override
    public @Nullable Client firstOf(String name) {
        return holds.rowsOf(name).findFirst().map(this::callerOf).orElse(null);
    }

    @Override
    public Set<String> names() {
        return holds.rows().map(Holds.Row::name).collect(Collectors.toCollection(LinkedHashSet::new));
    }

    @Override
    public boolean hasClaimsOf(Client caller) {
        return holds.terms().stream().anyMatch(term -> caller.equals(callers.get(term.client())));
    }

    @Override
    public boolean isIdle() {
        return bills.isEmpty() && fenced.isEmpty();
    }
}
