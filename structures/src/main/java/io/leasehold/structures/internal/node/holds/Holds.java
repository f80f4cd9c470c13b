package io.leasehold.structures.internal.node.holds;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.collect.Multisets;
import io.leasehold.structures.internal.protocol.holds.HoldRequest;
import io.leasehold.structures.internal.protocol.holds.HoldResponse;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import io.leasehold.structures.internal.replicated.protocol.Encoder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Decides who holds each name, and who is next. It is deterministic, and knows no clock: its driver says when a client's term is over. A
/// name or a client without claims takes no memory. Not thread-safe.
public final class Holds {
    private static final int GRANTS_MAX = 256;
    /// For a claim with the longest name, as the only one of its name and client.
    private static final long CLAIM_HEAP_BYTES = 1024;

    private final Map<String, Name> names = new HashMap<>();
    private final Map<UUID, Client> clients = new LinkedHashMap<>();
    private final Multiset<String> principals = HashMultiset.create();
    /// The last number of a place or a grant.
    private long lastNumber;

    /// What the driver supplies to one change.
    public interface Context {
        /// Marks a renewal, as a log's index or a monotonic clock does.
        long stamp();

        /// Draws a token that exceeds all earlier ones of the name.
        long nextToken(String name);

        /// Whether the name may get no holder now. The driver [admits][Holds#admit] its line once that changes.
        boolean isBarred(String name);

        /// Says that [Holds#grantsOf] has news for a client. It must not change the machine.
        void noteGrant(UUID client);
    }

    /// A client's lease.
    ///
    /// @param stamp of its last renewal
    public record Term(UUID client, String principal, int millis, long stamp) {
    }

    /// A hold, or a place in line if its token is 0.
    public record Row(String name, UUID client, String principal, long ticket, long token) {
    }

    private static final class Name {
        final String text;
        final int permits;
        final SequencedSet<Claim> holders = new LinkedHashSet<>(2);
        final SequencedSet<Claim> line = new LinkedHashSet<>(2);

        Name(String text, int permits) {
            this.text = text;
            this.permits = permits;
        }
    }

    private static final class Client {
        final UUID id;
        final String principal;
        final Map<Long, Claim> claims = new LinkedHashMap<>(2);
        /// Its holds that were in line, by the numbers of their grants.
        final NavigableMap<Long, Claim> grants = new TreeMap<>();
        int termMillis;
        long stamp;

        Client(UUID id, String principal) {
            this.id = id;
            this.principal = principal;
        }
    }

    private static final class Claim {
        final Client client;
        final long ticket;
        final Name name;
        final long place;
        long token;
        /// 0 unless it has got its token in line.
        long grant;

        Claim(Client client, long ticket, Name name, long place) {
            this.client = client;
            this.ticket = ticket;
            this.name = name;
            this.place = place;
        }

        Row row() {
            return new Row(name.text, client.id, client.principal, ticket, token);
        }
    }

    /// Serves a request whose term the driver has approved.
    ///
    /// @param claimsMax of the principal
    public HoldResponse acquire(HoldRequest.Acquire request, String principal, long claimsMax, Context context) {
        Client client = clients.get(request.client());
        Claim claim = client == null ? null : client.claims.get(request.ticket());
        if ((client != null && !client.principal.equals(principal)) || (claim != null && !claim.name.text.equals(request.name()))) {
            return new HoldResponse.Taken();
        }
        if (claim == null) {
            Name name = names.get(request.name());
            boolean isFree = (name == null || (name.line.isEmpty() && name.holders.size() < name.permits))
                    && !context.isBarred(request.name());
            if (!isFree && !request.waits()) {
                return new HoldResponse.Taken();
            }
            if (principals.size() >= HoldRequest.CLAIMS_MAX || principals.count(principal) >= claimsMax) {
                return new HoldResponse.Full();
            }
            long token = isFree ? context.nextToken(request.name()) : 0;
            claim = new Claim(clients.computeIfAbsent(request.client(), id -> new Client(id, principal)), request.ticket(),
                    names.computeIfAbsent(request.name(), text -> new Name(text, request.permits())), ++lastNumber);
            claim.token = token;
            add(claim);
        }
        claim.client.termMillis = Math.max(claim.client.termMillis, request.termMillis());
        claim.client.stamp = context.stamp();
        return claim.token != 0 ? new HoldResponse.Held(claim.token, claim.client.termMillis)
                : new HoldResponse.Queued(claim.place, claim.client.termMillis);
    }

    /// Gives a hold a new token, for a client that has not begun to use it.
    public long redraw(UUID id, long ticket, Context context) {
        Claim claim = Objects.requireNonNull(Objects.requireNonNull(clients.get(id)).claims.get(ticket));
        claim.token = context.nextToken(claim.name.text);
        return claim.token;
    }

    private void add(Claim claim) {
        (claim.token != 0 ? claim.name.holders : claim.name.line).add(claim);
        claim.client.claims.put(claim.ticket, claim);
        if (claim.grant != 0) {
            claim.client.grants.put(claim.grant, claim);
        }
        principals.add(claim.client.principal);
    }

    private @Nullable Client clientOf(UUID id, String principal) {
        Client client = clients.get(id);
        return client != null && client.principal.equals(principal) ? client : null;
    }

    public HoldResponse release(HoldRequest.Release request, String principal, Context context) {
        Client client = clientOf(request.client(), principal);
        Claim claim = client == null ? null : client.claims.get(request.ticket());
        if (claim == null) {
            return new HoldResponse.Missing(List.of(request.ticket()));
        }
        end(List.of(claim), context);
        return new HoldResponse.Missing(List.of());
    }

    public HoldResponse renew(HoldRequest.Renew request, String principal, Context context) {
        Client client = clientOf(request.client(), principal);
        List<Long> missing = new ArrayList<>();
        Set<Long> kept = new HashSet<>();
        for (HoldRequest.Kept wanted : request.kept()) {
            Claim claim = client == null ? null : client.claims.get(wanted.ticket());
            if (claim == null || (wanted.token() != 0 && wanted.token() != claim.token)) {
                missing.add(wanted.ticket());
            }
            // The request may be late, and the client may have heard of the other token since.
            kept.add(wanted.ticket());
        }
        if (client != null) {
            client.stamp = context.stamp();
            end(client.claims.values().stream().filter(claim -> claim.ticket <= request.lastTicket() && !kept.contains(claim.ticket))
                    .toList(), context);
        }
        return new HoldResponse.Missing(missing);
    }

    /// What a [HoldRequest.Watch] finds now.
    public HoldResponse.Grants grantsOf(UUID id, String principal, long after) {
        Client client = clientOf(id, principal);
        return new HoldResponse.Grants(client == null ? List.of() : client.grants.tailMap(after, false).values().stream().limit(GRANTS_MAX)
                .map(claim -> new HoldResponse.Grant(claim.grant, claim.ticket, claim.place, claim.token)).toList());
    }

    /// Ends all claims of the clients that have not renewed since these terms began. None of them gets a grant on its way out.
    public void expire(List<Term> terms, Context context) {
        end(terms.stream().flatMap(term -> Stream.ofNullable(clients.get(term.client)).filter(client -> client.stamp == term.stamp))
                .distinct().flatMap(client -> client.claims.values().stream()).toList(), context);
    }

    /// Ends these claims against the will of their clients, unless their tokens have changed.
    public void revoke(List<Row> rows, Context context) {
        Set<Claim> claims = new LinkedHashSet<>();
        for (Row row : rows) {
            Client client = clients.get(row.client);
            Claim claim = client == null ? null : client.claims.get(row.ticket);
            if (claim != null && claim.token == row.token) {
                claims.add(claim);
            }
        }
        end(List.copyOf(claims), context);
    }

    private void end(List<Claim> claims, Context context) {
        for (Claim claim : claims) {
            (claim.token != 0 ? claim.name.holders : claim.name.line).remove(claim);
            claim.client.claims.remove(claim.ticket);
            claim.client.grants.remove(claim.grant);
            principals.remove(claim.client.principal);
            if (claim.client.claims.isEmpty()) {
                clients.remove(claim.client.id);
            }
        }
        claims.forEach(claim -> admit(claim.name.text, context));
    }

    /// Gives the free permits of a name to the first in its line.
    public void admit(String text, Context context) {
        Name name = names.get(text);
        if (name == null) {
            return;
        }
        while (!name.line.isEmpty() && name.holders.size() < name.permits && !context.isBarred(text)) {
            long token = context.nextToken(text);
            Claim next = name.line.removeFirst();
            next.token = token;
            next.grant = ++lastNumber;
            name.holders.add(next);
            next.client.grants.put(next.grant, next);
            context.noteGrant(next.client.id);
        }
        if (name.holders.isEmpty() && name.line.isEmpty()) {
            names.remove(text);
        }
    }

    public List<Term> terms() {
        return clients.values().stream().map(client -> new Term(client.id, client.principal, client.termMillis, client.stamp)).toList();
    }

    /// The claims of a name: its holders from the oldest, and then its line.
    public Stream<Row> rowsOf(String text) {
        Name name = names.get(text);
        return name == null ? Stream.empty() : Stream.concat(name.holders.stream(), name.line.stream()).map(Claim::row);
    }

    public Stream<Row> claimsOf(UUID id) {
        Client client = clients.get(id);
        return client == null ? Stream.empty() : client.claims.values().stream().map(Claim::row);
    }

    /// A view with the principal of each claim.
    public Multiset<String> principals() {
        return Multisets.unmodifiableMultiset(principals);
    }

    /// All claims, by their clients.
    public Stream<Row> rows() {
        return clients.values().stream().flatMap(client -> client.claims.values().stream()).map(Claim::row);
    }

    public int countOf(String principal) {
        return principals.count(principal);
    }

    public long heapBytes() {
        return CLAIM_HEAP_BYTES * principals.size();
    }

    /// Writes the state. Claims follow in the order of their places, which is also that of each name's holders and of its line.
    public void encode(Encoder out) {
        out.i64(lastNumber).list(clients.values(), (each, one) -> each.uuid(one.id).text(one.principal).i32(one.termMillis).i64(one.stamp));
        out.list(clients.values().stream().flatMap(client -> client.claims.values().stream())
                .sorted(Comparator.comparingLong(claim -> claim.place)).toList(), (each, one) -> each.uuid(one.client.id).i64(one.ticket)
                .text(one.name.text).i32(one.name.permits).i64(one.place).i64(one.token).i64(one.grant));
    }

    public static Holds decode(Decoder in) {
        Holds holds = new Holds();
        holds.lastNumber = in.i64();
        in.list(Holds::decodeClient).forEach(client -> holds.clients.put(client.id, client));
        in.list(holds::decodeClaim).forEach(holds::add);
        return holds;
    }

    private static Client decodeClient(Decoder in) {
        Client client = new Client(in.uuid(), in.text());
        client.termMillis = in.i32();
        client.stamp = in.i64();
        return client;
    }

    private Claim decodeClaim(Decoder in) {
        Client client = Objects.requireNonNull(clients.get(in.uuid()), "a claim has no client");
        long ticket = in.i64();
        Name name = new Name(in.text(), in.i32());
        Claim claim = new Claim(client, ticket, names.computeIfAbsent(name.text, _ -> name), in.i64());
        claim.token = in.i64();
        claim.grant = in.i64();
        return claim;
    }
}
