package io.leasehold.spring;

import com.google.common.collect.Maps;
import io.leasehold.structures.RemoteHashMap;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;

/// Lists the sessions of each principal, with their timeouts. A list may have sessions that are gone, and outlives all others. Thread-safe.
final class PrincipalIndex {
    private final Supplier<RemoteHashMap<String, Map<String, Long>>> lists;
    private final Function<Set<String>, Map<String, String>> principals;

    /// @param principals returns those of the sessions that exist
    PrincipalIndex(Supplier<RemoteHashMap<String, Map<String, Long>>> lists, Function<Set<String>, Map<String, String>> principals) {
        this.lists = lists;
        this.principals = principals;
    }

    Set<String> idsOf(String principal) {
        return lists.get().getOrDefault(principal, Map.of()).keySet();
    }

    /// Follows each save of the session. Before that, another caller could drop the session as one that is gone.
    void renew(String principal, String id, long intervalMillis) {
        while (!SharedSessions.despiteDoubts(() -> tryRenew(principal, id, intervalMillis))) {
            Thread.onSpinWait();
        }
    }

    private boolean tryRenew(String principal, String id, long intervalMillis) {
        Map<String, Long> current = lists.get().get(principal);
        Map<String, Long> next = new TreeMap<>(current == null ? Map.of() : current);
        // Only when the list has doubled, so that a principal with many sessions does not read them all at each login.
        if (!next.containsKey(id) && Integer.bitCount(next.size()) == 1) {
            next.keySet().retainAll(Maps.filterValues(principals.apply(next.keySet()), principal::equals).keySet());
        }
        next.put(id, intervalMillis);
        // The clocks of two partitions may differ a little.
        Duration life = SharedSessions.lifeOf(Collections.min(next.values()) <= 0 ? 0 : 2 * Collections.max(next.values()));
        return current == null ? lists.get().putIfAbsent(principal, next, life) == null
                : lists.get().replace(principal, current, next, life);
    }
}
