package io.leasehold.structures.internal.client.map;

import com.google.common.base.Preconditions;
import io.leasehold.structures.internal.format.map.CacheSettings;
import io.leasehold.structures.internal.format.map.MapTraits;

/// Holds the traits that a handle requires of a map. A map that the handle re-creates gets the traits of the last map that the handle
/// opened. Thread-safe.
final class WantedTraits {
    private final boolean isStrict;
    private final CacheSettings stated;
    private volatile MapTraits traits;
    private volatile boolean hasOpened;

    /// @param isStrict whether a map that exists must have `traits`
    WantedTraits(MapTraits traits, boolean isStrict) {
        this.traits = traits;
        this.isStrict = isStrict;
        stated = CacheSettings.NONE;
    }

    WantedTraits(CacheSettings stated) {
        this.stated = stated;
        traits = stated.ofNewCache();
        isStrict = false;
    }

    MapTraits ofNewMap() {
        return traits;
    }

    /// Returns what the handle has to set, because another client may have been the first to create a lost cache again.
    CacheSettings accept(String name, MapTraits found) {
        Preconditions.checkArgument(isStrict ? found.equals(traits) : found.isCache() == traits.isCache(),
                "'%s' was created with %s, not with %s; destroy it first, or choose another name", name, found, traits);
        CacheSettings again = hasOpened ? stated : CacheSettings.NONE;
        traits = stated.applyTo(found);
        hasOpened = true;
        return again;
    }
}
