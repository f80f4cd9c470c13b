package io.leasehold.trials.rehearsal;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/// The model of a queue. Each element that was added is finished once, or is still there. Thread-safe.
final class QueueModel {
    /// A dump rounds times, and takes them from other clocks.
    private static final long EARLY_NANOS_MAX = 1_000_000_000;

    private final List<Upheaval> upheavals;
    private final Map<Long, Parcel> parcels = new HashMap<>();
    /// How many elements callers may have taken without learning which.
    private long unseen;

    /// @param endings its acknowledgements and removals
    private record Parcel(Change addition, Duration delay, List<Change> endings) {
    }

    QueueModel(List<Upheaval> upheavals) {
        this.upheavals = upheavals;
    }

    synchronized Change add(int user, Collection<Long> ids, Duration delay) {
        return add(new Change(user), ids, delay);
    }

    synchronized Change add(Change change, Collection<Long> ids, Duration delay) {
        ids.forEach(id -> parcels.put(id, new Parcel(change, delay, new ArrayList<>())));
        return change;
    }

    /// Checks an element that a call which began at `begin` has shown.
    synchronized void see(long id, long begin) {
        Parcel parcel = parcels.get(id);
        if (parcel == null || !parcel.addition.mayHaveHappened()) {
            throw new AssertionError("element " + id + " was never added: " + parcel);
        }
        if (parcel.endings.stream().anyMatch(ending -> ending.span.end() < begin && isFinal(ending))) {
            throw new AssertionError("element " + id + " is back at " + Span.seconds(begin) + ": " + parcel);
        }
    }

    private boolean isFinal(Change ending) {
        return ending.isAcknowledged() && upheavals.stream().noneMatch(upheaval -> upheaval.mayRevive(ending.span));
    }

    /// As [#see], for a consumer.
    synchronized void deliver(long id, long begin) {
        see(id, begin);
        Parcel parcel = Objects.requireNonNull(parcels.get(id));
        if (Span.now() + EARLY_NANOS_MAX < parcel.addition.span.begin + parcel.delay.toNanos()) {
            throw new AssertionError("element " + id + " has come early: " + parcel);
        }
    }

    /// Notes a call that is to remove an element for good, and may have run already.
    synchronized Change end(long id, Change ending) {
        Objects.requireNonNull(parcels.get(id)).endings.add(ending);
        return ending;
    }

    synchronized void noteUnseen(int count) {
        unseen += count;
    }

    /// Comes when all users have stopped.
    synchronized void checkRest(List<Long> rest, long begin) {
        rest.forEach(id -> see(id, begin));
        Set<Long> present = new HashSet<>(rest);
        List<String> missing = new ArrayList<>();
        parcels.forEach((id, parcel) -> {
            if (parcel.endings.stream().filter(this::isFinal).count() > 1) {
                throw new AssertionError("element " + id + " was finished twice: " + parcel);
            }
            if (parcel.addition.isAcknowledged() && !present.contains(id) && parcel.endings.stream().noneMatch(Change::mayHaveHappened)
                    && upheavals.stream().noneMatch(upheaval -> upheaval.mayUndo(parcel.addition.span))) {
                missing.add(id + ": " + parcel);
            }
        });
        if (missing.size() > unseen) {
            throw new AssertionError(missing.size() + " elements are lost, of which callers may have taken " + unseen + ", such as "
                    + missing.getFirst());
        }
    }
}
