package io.leasehold.structures.internal.client.type;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// What handles must have in common to share a store. Only the name is hashed, since few keys have the same one, and a new JVM would have
/// to link the hash codes of all the records among the parts.
public record ShareKey(String name, List<?> parts) {
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ShareKey key && name.equals(key.name) && parts.equals(key.parts);
    }

    @Override
    public int hashCode() {
        return name.hashCode();
    }
}
