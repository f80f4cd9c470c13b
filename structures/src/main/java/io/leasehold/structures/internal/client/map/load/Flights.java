package io.leasehold.structures.internal.client.map.load;

import com.google.common.collect.ListMultimap;
import com.google.common.collect.MultimapBuilder;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Tracks the loads that are under way in one client, of all its caches. Thread-safe.
public final class Flights {
    // Guarded by this.
    private final ListMultimap<Flight.Key, Flight> running = MultimapBuilder.hashKeys().arrayListValues(1).build();
    private long lastSequence;

    public Flights() {
    }

    /// Flights that begin from now on have a higher [Flight#sequence].
    synchronized long lastSequence() {
        return lastSequence;
    }

    synchronized Flight begin(Flight.Key key, long token) {
        Flight flight = new Flight(key, token, ++lastSequence);
        running.put(key, flight);
        return flight;
    }

    synchronized @Nullable Flight find(Flight.Key key, Predicate<Flight> isWanted) {
        return running.get(key).stream().filter(isWanted).findFirst().orElse(null);
    }

    /// Returns a flight of the key that has no claim, and begins one if there is none.
    synchronized Flight findOrBeginUnclaimed(Flight.Key key) {
        Flight found = find(key, flight -> flight.token == 0);
        return found != null ? found : begin(key, 0);
    }

    void end(Flight flight, Flight.Outcome outcome) {
        synchronized (this) {
            running.remove(flight.key, flight);
        }
        flight.end(outcome);
    }
}
