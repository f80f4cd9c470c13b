package io.leasehold.replication.state;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import io.leasehold.structures.internal.replicated.protocol.Encoder;
import io.leasehold.structures.internal.replicated.protocol.FencingTokens;
import io.leasehold.structures.internal.replicated.protocol.Layout;
import io.leasehold.structures.internal.replicated.protocol.LockRequest;
import io.leasehold.structures.internal.replicated.protocol.NodeAnswer;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// The replicated locks that are held. No hold ends by the time of the log, which follows wall clocks; the leader logs each expiry. Only
/// the applier changes the table, and other threads may use the public methods.
public final class LockTable {
    public static final int HOLDS_MAX = 1 << 16;
    private static final long HOLD_HEAP_BYTES = 384;
    /// The name of a hold that stands for all unreplicated ones when replication begins, and keeps each lock taken until they are over.
    private static final String UNREPLICATED = "";

    private final NavigableMap<String, Row> byName = new ConcurrentSkipListMap<>();
    private final Multiset<String> principals = HashMultiset.create();
    private final Supplier<Layout> layout;
    private volatile boolean isReplicated;
    private long lastToken;

    /// A hold.
    ///
    /// @param index of the entry that has granted or last renewed it
    public record Row(String name, UUID holder, String principal, long token, int termMillis, long index) {
        boolean isOf(UUID claimant, long claimed) {
            return holder.equals(claimant) && token == claimed;
        }
    }

    LockTable(Supplier<Layout> layout) {
        this.layout = layout;
    }

    public boolean isReplicated() {
        return isReplicated;
    }

    public boolean isFree(String name) {
        return !byName.containsKey(name) && !byName.containsKey(UNREPLICATED);
    }

    public Stream<Row> rows() {
        return byName.values().stream();
    }

    public Optional<Row> find(String name) {
        return Optional.ofNullable(byName.get(name));
    }

    /// The names of the held locks in order, beginning with `from`.
    public Stream<String> names(String from) {
        return byName.tailMap(from).keySet().stream().filter(name -> !name.equals(UNREPLICATED));
    }

    /// An answer with the present hold of a lock.
    public NodeAnswer answer(String name, boolean isMet) {
        Row row = byName.get(name);
        return new NodeAnswer.Lock(isMet, row == null ? 0 : row.token, row == null ? 0 : row.termMillis, layout.get().version());
    }

    NodeAnswer apply(LockChange change, ApplyContext now) {
        return switch (change) {
            case LockChange.Grant grant -> grant(grant, now);
            case LockChange.Renew(String name, UUID holder, long token) -> renew(name, row -> row.isOf(holder, token), now);
            case LockChange.Release(String name, UUID holder, long token) -> end(name, row -> row.isOf(holder, token));
            case LockChange.Destroy(String name, long token) -> end(name, row -> row.token == token);
            case LockChange.Expire(String name, long index) -> end(name, row -> row.index == index);
            case LockChange.Replicate(boolean isOn) -> replicate(isOn, now);
        };
    }

    private NodeAnswer grant(LockChange.Grant grant, ApplyContext now) {
        if (!isReplicated || !isFree(grant.name())) {
            return renew(grant.name(), row -> row.holder.equals(grant.holder()), now);
        }
        if (principals.size() >= HOLDS_MAX || principals.count(grant.principal()) >= grant.holdsMax()) {
            return new NodeAnswer.Full();
        }
        add(new Row(grant.name(), grant.holder(), grant.principal(), nextToken(now), grant.termMillis(), now.index));
        return answer(grant.name(), true);
    }

    /// The time makes tokens grow even from one cluster to its replacement, as after a restore.
    private long nextToken(ApplyContext now) {
        lastToken = Math.max(lastToken + 1, FencingTokens.at(now.timeMicros));
        return lastToken;
    }

    private void add(Row row) {
        byName.put(row.name, row);
        principals.add(row.principal);
    }

    private NodeAnswer renew(String name, Predicate<Row> isMeant, ApplyContext now) {
        Optional<Row> meant = Optional.ofNullable(byName.get(name)).filter(isMeant);
        meant.ifPresent(row -> byName.put(name, new Row(name, row.holder, row.principal, row.token, row.termMillis, now.index)));
        return answer(name, meant.isPresent());
    }

    private NodeAnswer end(String name, Predicate<Row> isMeant) {
        Optional<Row> meant = Optional.ofNullable(byName.get(name)).filter(isMeant);
        meant.ifPresent(row -> {
            byName.remove(name);
            principals.remove(row.principal);
        });
        return answer(name, meant.isPresent());
    }

    private NodeAnswer replicate(boolean isOn, ApplyContext now) {
        if (!isOn && lastToken != 0) {
            return new NodeAnswer.Invalid("locks stay replicated: the cluster has granted one, and unreplicated ones have lower tokens");
        }
        if (!isOn) {
            end(UNREPLICATED, _ -> true);
        } else if (!isReplicated && layout.get().cluster() != 0) {
            add(new Row(UNREPLICATED, new UUID(0, 0), "", 0, LockRequest.TERM_MILLIS, now.index));
        }
        isReplicated = isOn;
        return answer(UNREPLICATED, true);
    }

    /// Adds the table to the catalogue's snapshot.
    void encode(Encoder out) {
        out.bool(isReplicated).i64(lastToken).list(byName.values(), (each, row) -> each.text(row.name).uuid(row.holder).text(row.principal)
                .i64(row.token).i32(row.termMillis).i64(row.index));
    }

    void load(Decoder in) {
        isReplicated = in.bool();
        lastToken = in.i64();
        in.list(each -> new Row(each.text(), each.uuid(), each.text(), each.i64(), each.i32(), each.i64())).forEach(this::add);
    }

    long heapBytes() {
        return HOLD_HEAP_BYTES * principals.size();
    }
}
