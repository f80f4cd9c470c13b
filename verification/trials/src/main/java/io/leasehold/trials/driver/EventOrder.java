package io.leasehold.trials.driver;

import com.google.common.base.Verify;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.Subscription;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.ToLongBiFunction;
import org.jspecify.annotations.Nullable;

/// Checks that each event of a key begins where the one before has ended, unless the listener was told of a gap.
public final class EventOrder {
    private EventOrder() {
    }

    /// Listens to a map.
    ///
    /// @param versionOf gives the version of a key's value or of its absence, and throws if the value is damaged
    /// @param complaint gets what is wrong, since a listener cannot throw to a caller
    public static <K, V> Subscription follow(RemoteHashMap<K, V> map, ToLongBiFunction<K, @Nullable V> versionOf,
            Consumer<AssertionError> complaint) {
        Map<K, Long> heard = new ConcurrentHashMap<>();
        return map.listen(event -> {
            try {
                long before = versionOf.applyAsLong(event.key(), event.previous());
                Long last = heard.put(event.key(), versionOf.applyAsLong(event.key(), event.value()));
                Verify.verify(last == null || last == before, "it follows version %s without a gap, but replaces %s", last, before);
            } catch (AssertionError | RuntimeException e) {
                complaint.accept(new AssertionError("the event " + event.type() + " of key " + event.key() + " is wrong", e));
            }
        }, heard::clear);
    }
}
