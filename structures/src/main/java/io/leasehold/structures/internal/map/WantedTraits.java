package io.leasehold.structures.internal.map;

import com.google.common.base.Preconditions;
import io.leasehold.structures.internal.map.layout.MapTraits;

/// The traits that a handle asks of a map. One that it has to create again gets those of the first that it opened. Thread-safe.
final class WantedTraits {
    private final boolean isStrict;
    private volatile MapTraits traits;

    /// @param isStrict whether a map that exists must have `traits`
    WantedTraits(MapTraits traits, boolean isStrict) {
        this.traits = traits;
        this.isStrict = isStrict;
    }

    MapTraits ofNewMap() {
        return traits;
    }

    void accept(String name, MapTraits found) {
        Preconditions.checkArgument(isStrict ? found.equals(traits) : found.isCache() == traits.isCache(),
                "'%s' was created with %s, not with %s; destroy it first, or choose another name", name, found, traits);
        traits = found;
    }
}
