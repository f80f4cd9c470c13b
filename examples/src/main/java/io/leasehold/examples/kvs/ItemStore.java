package io.leasehold.examples.kvs;

import io.leasehold.examples.kvs.Statistics.Counter;
import io.leasehold.examples.kvs.protocol.Answers;
import io.leasehold.examples.kvs.protocol.CommandLine;
import io.leasehold.examples.kvs.protocol.Item;
import io.leasehold.examples.kvs.protocol.Request.Count;
import io.leasehold.examples.kvs.protocol.Request.Mode;
import io.leasehold.examples.kvs.protocol.Request.Store;
import io.leasehold.lease.Session;
import io.leasehold.structures.Codec;
import io.leasehold.structures.MapOptions;
import io.leasehold.structures.RemoteHashMap;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The commands of the protocol, carried out on a map that any number of servers share.
///
/// Each command on a key is linearizable, over all servers: what depends on the item that is there is decided on a reading of it, and
/// takes effect only if the map still holds the very same item, which its version tells; otherwise it is decided again.
///
/// Each method throws a [io.leasehold.lease.LeaseException] if the map fails. Thread-safe.
final class ItemStore implements AutoCloseable {
    /// Times up to here count from now, later ones from 1970.
    private static final long RELATIVE_SECONDS_MAX = 60L * 60 * 24 * 30;
    private static final long SECONDS_MAX = MapOptions.TIME_TO_LIVE_MAX.toSeconds();
    /// An instant that has passed; 0 is for never.
    private static final long LONG_AGO = 1;
    private static final Duration OPERATION_TIMEOUT = Duration.ofSeconds(5);

    private final RemoteHashMap<String, Item> items;
    private final RemoteHashMap<String, Long> counters;
    private final Versions versions;
    private final InstantSource clock;
    private final Statistics statistics;

    private ItemStore(RemoteHashMap<String, Item> items, RemoteHashMap<String, Long> counters, InstantSource clock,
            Statistics statistics) {
        this.items = items;
        this.counters = counters;
        versions = new Versions(counters);
        this.clock = clock;
        this.statistics = statistics;
    }

    /// Opens the map `name`, and beside it the one with the counter of versions.
    static ItemStore open(Session session, String name, InstantSource clock, Statistics statistics) {
        MapOptions options = MapOptions.defaults().withTimeout(OPERATION_TIMEOUT);
        var counters = RemoteHashMap.open(session, name + ".counters", Codec.UTF_8,
                Codec.LONG, options);
        try {
            return new ItemStore(RemoteHashMap.open(session, name, Item.KEY_CODEC, Item.CODEC, options), counters, clock, statistics);
        } catch (RuntimeException e) {
            counters.close();
            throw e;
        }
    }

    /// What to do with an item, decided on a reading of it.
    private sealed interface Decision {
        /// To put another one in its place.
        record Write(Item item, String answer) implements Decision {
        }

        /// To let it be.
        record Leave(String answer) implements Decision {
        }
    }

    /// The items of `keys` that have one; read together.
    Map<String, Item> getAll(Collection<String> keys) {
        statistics.count(Counter.GET_CALLS);
        Map<String, Item> found = keys.size() == 1 ? get(keys.iterator().next()) : items.getAll(keys);
        long now = clock.millis();
        found.values().removeIf(item -> item.hasExpired(now));
        return found;
    }

    private Map<String, Item> get(String key) {
        Map<String, Item> found = new HashMap<>();
        Item item = items.get(key);
        if (item != null) {
            found.put(key, item);
        }
        return found;
    }

    /// Carries out `set` commands for different keys, all with the same expiry, together.
    void setAll(List<Store> sets) {
        statistics.count(Counter.CMD_SET, sets.size());
        statistics.count(Counter.SET_CALLS);
        long expiresAt = expiresAt(sets.getFirst().expiry());
        Map<String, Item> entries = new HashMap<>();
        sets.forEach(set -> entries.put(set.key(), new Item(set.flags(), versions.next(), expiresAt, set.data())));
        if (sets.size() == 1) {
            entries.forEach((key, item) -> items.set(key, item, timeToLive(item)));
        } else {
            items.putAll(entries, timeToLive(expiresAt));
        }
    }

    /// Carries out a command that stores an item, and may depend on the one that is there.
    ///
    /// @return the answer
    String store(Store store) {
        if (store.mode() != Mode.SET) {
            statistics.count(Counter.CMD_SET);
        }
        return switch (store.mode()) {
            case SET -> {
                setAll(List.of(store));
                yield Answers.STORED;
            }
            case ADD -> update(store.key(), present -> present == null ? write(store) : new Decision.Leave(Answers.NOT_STORED));
            case REPLACE -> update(store.key(), present -> present == null ? new Decision.Leave(Answers.NOT_STORED) : write(store));
            case APPEND -> update(store.key(), present -> extended(present, store, false));
            case PREPEND -> update(store.key(), present -> extended(present, store, true));
            case CAS -> counted(update(store.key(), present -> ifVersionIs(present, store)));
        };
    }

    private Decision write(Store store) {
        return new Decision.Write(new Item(store.flags(), versions.next(), expiresAt(store.expiry()), store.data()), Answers.STORED);
    }

    private Decision extended(@Nullable Item present, Store store, boolean front) {
        if (present == null) {
            return new Decision.Leave(Answers.NOT_STORED);
        }
        byte[] first = front ? store.data() : present.data();
        byte[] second = front ? present.data() : store.data();
        if (first.length + second.length > Item.DATA_BYTES_MAX) {
            return new Decision.Leave(Answers.TOO_LARGE);
        }
        byte[] data = Arrays.copyOf(first, first.length + second.length);
        System.arraycopy(second, 0, data, first.length, second.length);
        return new Decision.Write(new Item(present.flags(), versions.next(), present.expiresAtMillis(), data), Answers.STORED);
    }

    private Decision ifVersionIs(@Nullable Item present, Store store) {
        if (present == null) {
            return new Decision.Leave(Answers.NOT_FOUND);
        }
        return present.version() == store.version() ? write(store) : new Decision.Leave(Answers.EXISTS);
    }

    private String counted(String answerToCas) {
        statistics.count(switch (answerToCas) {
            case Answers.STORED -> Counter.CAS_HITS;
            case Answers.EXISTS -> Counter.CAS_BADVAL;
            default -> Counter.CAS_MISSES;
        });
        return answerToCas;
    }

    /// Carries out `incr` or `decr`: modulo 2^64 upwards, and down to 0.
    ///
    /// @return the answer
    String count(Count count) {
        String answer = update(count.key(), present -> changedNumber(present, count));
        boolean isMiss = answer.equals(Answers.NOT_FOUND);
        Counter hit = count.up() ? Counter.INCR_HITS : Counter.DECR_HITS;
        Counter miss = count.up() ? Counter.INCR_MISSES : Counter.DECR_MISSES;
        statistics.count(isMiss ? miss : hit);
        return answer;
    }

    private Decision changedNumber(@Nullable Item present, Count count) {
        if (present == null) {
            return new Decision.Leave(Answers.NOT_FOUND);
        }
        String text = new String(present.data(), StandardCharsets.ISO_8859_1).stripTrailing();
        OptionalLong number = CommandLine.unsigned(text);
        if (number.isEmpty()) {
            return new Decision.Leave(Answers.NOT_A_NUMBER);
        }
        long old = number.getAsLong();
        boolean isBelow = Long.compareUnsigned(old, count.delta()) < 0;
        long changed = count.up() ? old + count.delta() : isBelow ? 0 : old - count.delta();
        String answer = Long.toUnsignedString(changed);
        // The length stays if the number becomes shorter, as in memcached.
        String padded = answer + " ".repeat(Math.max(0, present.data().length - answer.length()));
        byte[] data = padded.getBytes(StandardCharsets.ISO_8859_1);
        return new Decision.Write(new Item(present.flags(), versions.next(), present.expiresAtMillis(), data), answer);
    }

    /// Gives the item of `key` another expiry.
    ///
    /// @return the answer
    String touch(String key, long expiry) {
        return touched(key, expiry) == null ? Answers.NOT_FOUND : Answers.TOUCHED;
    }

    /// As [#touch].
    ///
    /// @return the item, or `null` if there is none
    @Nullable Item touched(String key, long expiry) {
        statistics.count(Counter.CMD_TOUCH);
        Item[] found = new Item[1];
        String answer = update(key, present -> {
            found[0] = present;
            return present == null ? new Decision.Leave(Answers.NOT_FOUND)
                    : new Decision.Write(present.expiringAt(expiresAt(expiry)), Answers.TOUCHED);
        });
        statistics.count(answer.equals(Answers.TOUCHED) ? Counter.TOUCH_HITS : Counter.TOUCH_MISSES);
        return answer.equals(Answers.TOUCHED) ? found[0] : null;
    }

    /// Removes the item of `key`.
    ///
    /// @return the answer
    String delete(String key) {
        Item removed = items.remove(key);
        boolean isMiss = removed == null || removed.hasExpired(clock.millis());
        statistics.count(isMiss ? Counter.DELETE_MISSES : Counter.DELETE_HITS);
        return isMiss ? Answers.NOT_FOUND : Answers.DELETED;
    }

    /// Removes all items that are there when it begins.
    void flush() {
        items.clear();
    }

    /// The number of items; one that has expired counts until it is removed.
    long size() {
        return items.mappingCount();
    }

    /// Decides on what `key` is associated with until the decision takes effect.
    private String update(String key, Function<@Nullable Item, Decision> decide) {
        long deadline = clock.millis() + OPERATION_TIMEOUT.toMillis();
        for (int tries = 1;; tries++) {
            Item present = items.get(key);
            Decision decision = decide.apply(present == null || present.hasExpired(clock.millis()) ? null : present);
            switch (decision) {
                case Decision.Leave leave -> {
                    return leave.answer();
                }
                case Decision.Write write -> {
                    if (hasReplaced(key, present, write.item())) {
                        return write.answer();
                    }
                }
            }
            if (clock.millis() > deadline) {
                throw new ContentionException("others changed the item " + tries + " times in "
                        + OPERATION_TIMEOUT.toSeconds() + " s, each time before it could be changed; nothing was changed, try again");
            }
        }
    }

    private boolean hasReplaced(String key, @Nullable Item present, Item item) {
        return present == null ? items.putIfAbsent(key, item, timeToLive(item)) == null
                : items.replace(key, present, item, timeToLive(item));
    }

    /// When an item with the expiry `seconds`, as the protocol has it, expires.
    long expiresAt(long seconds) {
        if (seconds == 0) {
            return 0;
        }
        if (seconds < 0) {
            return LONG_AGO;
        }
        return (Math.min(seconds, SECONDS_MAX) * 1_000) + (seconds <= RELATIVE_SECONDS_MAX ? clock.millis() : 0);
    }

    private Duration timeToLive(Item item) {
        return timeToLive(item.expiresAtMillis());
    }

    /// How long the map keeps it, by the node's clock. What is of no use to anybody is kept for the least time there is.
    private Duration timeToLive(long expiresAtMillis) {
        return expiresAtMillis == 0 ? Duration.ZERO : Duration.ofMillis(Math.max(1, expiresAtMillis - clock.millis()));
    }

    @Override
    public void close() {
        items.close();
        counters.close();
    }
}
