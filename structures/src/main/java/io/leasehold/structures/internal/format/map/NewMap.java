package io.leasehold.structures.internal.format.map;

import java.util.OptionalInt;

/// Says what a map gets if its opener has to create it.
///
/// @param expectedSize the entries that it gets subtables for
/// @param seed of its hash, unless that is to be random
public record NewMap(long expectedSize, OptionalInt seed, MapTraits traits) {
    public static final NewMap DEFAULT = new NewMap(0, OptionalInt.empty(), MapTraits.PLAIN);
}
