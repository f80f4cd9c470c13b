package io.leasehold.vertx;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.Sets;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.core.spi.cluster.RegistrationListener;
import io.vertx.core.spi.cluster.RegistrationUpdateEvent;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// What one instance knows of the [BusDirectory]. It tells Vert.x of each change to the consumers of an address. Not thread-safe.
final class BusCopy {
    private final String self;
    private final RegistrationListener listener;
    /// The entries of the others as the map has them, and those of this instance as they should be.
    private final Map<String, BusEntry> entries = new HashMap<>();
    private final SetMultimap<String, RegistrationInfo> consumers = HashMultimap.create();
    /// The keys that the map has, by their owners.
    private final SetMultimap<String, String> stored = HashMultimap.create();
    /// Those that this instance has seen leave, until their entries are gone. A mere stranger may have joined in a later view.
    private final Set<String> departed = new HashSet<>();
    /// The addresses whose lookups have found consumers, as long as they have any.
    private final Set<String> found = new HashSet<>();
    private Set<String> members = Set.of();

    BusCopy(String self, RegistrationListener listener) {
        this.self = self;
        this.listener = listener;
    }

    void addOwn(BusEntry entry) {
        announce(set(entry.key(), entry));
    }

    void removeOwn(BusEntry entry) {
        announce(set(entry.key(), null));
    }

    /// What the map should have under a key of this instance.
    byte @Nullable [] own(String key) {
        BusEntry entry = entries.get(key);
        return entry == null || entry.isLocal() ? null : entry.value();
    }

    void store(String key, byte @Nullable [] value) {
        announce(note(key, value));
    }

    /// Announces an address only when all is in place, and only if it has changed.
    void replaceAll(Map<String, byte[]> all) {
        Set<String> changed = new HashSet<>();
        List.copyOf(stored.values()).stream().filter(key -> !all.containsKey(key)).forEach(key -> changed.addAll(note(key, null)));
        all.forEach((key, value) -> changed.addAll(note(key, value)));
        announce(changed);
    }

    private Set<String> note(String key, byte @Nullable [] value) {
        String owner = BusEntry.ownerOf(key);
        if (value != null) {
            stored.put(owner, key);
        } else if (stored.remove(owner, key) && !stored.containsKey(owner)) {
            departed.remove(owner);
        }
        return owner.equals(self) ? Set.of() : set(key, value == null ? null : BusEntry.parse(key, value).orElse(null));
    }

    /// Returns the addresses whose consumers have changed.
    private Set<String> set(String key, @Nullable BusEntry entry) {
        BusEntry old = entry == null ? entries.remove(key) : entries.put(key, entry);
        Set<String> changed = new HashSet<>();
        if (old instanceof BusEntry.OfConsumer(String address, RegistrationInfo info) && !old.equals(entry)) {
            consumers.remove(address, info);
            changed.add(address);
        }
        if (entry instanceof BusEntry.OfConsumer(String address, RegistrationInfo info) && consumers.put(address, info)) {
            changed.add(address);
        }
        return changed;
    }

    void onView(List<String> view) {
        Set<String> next = Set.copyOf(view);
        Set<String> before = Set.copyOf(departed);
        Sets.difference(members, next).stream().filter(stored::containsKey).filter(owner -> !owner.equals(self)).forEach(departed::add);
        departed.removeAll(next);
        members = next;
        announce(Sets.symmetricDifference(before, departed).stream().flatMap(owner -> stored.get(owner).stream()).map(entries::get)
                .flatMap(entry -> entry instanceof BusEntry.OfConsumer consumer ? Stream.of(consumer.address()) : Stream.empty())
                .collect(Collectors.toSet()));
    }

    /// Vert.x drops the messages that wait for a lookup if it hears meanwhile that the address has no consumers, and the lookup agrees. So
    /// only an address that it has already looked up is announced as empty.
    private void announce(Set<String> addresses) {
        for (String address : addresses) {
            boolean isEmpty = consumers.get(address).stream().allMatch(info -> departed.contains(info.nodeId()));
            if ((!isEmpty || found.remove(address)) && listener.wantsUpdatesFor(address)) {
                listener.registrationsUpdated(new RegistrationUpdateEvent(address, consumersOf(address)));
            }
        }
    }

    List<RegistrationInfo> lookUp(String address) {
        List<RegistrationInfo> all = consumersOf(address);
        if (!all.isEmpty()) {
            found.add(address);
        }
        return all;
    }

    private List<RegistrationInfo> consumersOf(String address) {
        return consumers.get(address).stream().filter(info -> !departed.contains(info.nodeId())).toList();
    }

    Optional<NodeInfo> infoOf(String instance) {
        return entries.get(instance + "/" + BusEntry.INFO) instanceof BusEntry.OfInstance entry ? Optional.of(entry.info())
                : Optional.empty();
    }

    /// Whether the key is this instance's, and the map wrongly has it or lacks it.
    boolean isDisputed(String key) {
        return BusEntry.ownerOf(key).equals(self) && stored.containsEntry(self, key) == (own(key) == null);
    }

    List<String> disputed() {
        return ownKeys().stream().filter(this::isDisputed).toList();
    }

    /// The keys of this instance that the map has or should have.
    Set<String> ownKeys() {
        return Stream.concat(stored.get(self).stream(), entries.keySet().stream().filter(key -> BusEntry.ownerOf(key).equals(self)))
                .collect(Collectors.toSet());
    }

    boolean isOfStranger(String key) {
        return !members.contains(BusEntry.ownerOf(key));
    }

    Set<String> keysOfStrangers() {
        return Sets.difference(stored.keySet(), members).stream().flatMap(owner -> stored.get(owner).stream()).collect(Collectors.toSet());
    }
}
