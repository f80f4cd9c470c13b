package io.leasehold.trials.soak;

import com.google.common.base.Preconditions;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.Subscription;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/// Checks that each event of a key begins where the one before has ended, unless the listener was told of a gap. Thread-safe.
final class EventCheck {
    private static final long ABSENT = -1;

    private final List<Subscription> subscriptions = new CopyOnWriteArrayList<>();
    private volatile @Nullable IllegalStateException finding;

    void follow(RemoteHashMap<Long, byte[]> map) {
        Map<Long, Long> versions = new HashMap<>();
        subscriptions.add(map.listen(event -> {
            try {
                Long known = versions.put(event.key(), versionOf(event.key(), event.value()));
                Preconditions.checkState(known == null || known == versionOf(event.key(), event.previous()),
                        "the event '%s' does not follow version %s", event, known);
            } catch (IllegalStateException e) {
                finding = e;
            }
        }, versions::clear));
    }

    private static long versionOf(long key, byte @Nullable [] value) {
        return value == null ? ABSENT : Payload.version(key, value);
    }

    void requireInOrder() {
        IllegalStateException found = finding;
        if (found != null) {
            throw found;
        }
        Preconditions.checkState(subscriptions.stream().allMatch(Subscription::isActive), "a subscription has ended");
    }
}
