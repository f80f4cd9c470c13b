package io.leasehold.tools.dump;

import com.google.common.base.Preconditions;
import com.google.common.collect.FluentIterable;
import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Multiset;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.structures.RemoteArena;
import io.leasehold.tools.types.Item;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/// Decides which structures of a dump the user has chosen to restore.
final class ChosenNames {
    private final Set<String> names;
    private final Predicate<Item.Structure> isOfArena;

    /// @param names none for all
    ChosenNames(List<String> names, Predicate<Item.Structure> isOfArena) {
        this.names = ImmutableSet.copyOf(names);
        this.isOfArena = isOfArena;
    }

    boolean includes(String name) {
        return names.isEmpty() || names.contains(name);
    }

    boolean includes(Item.Structure structure) {
        return includes(wholeOf(structure));
    }

    /// A gap without a name may concern any structure.
    boolean areConcernedBy(Item.Gap gap) {
        return gap.name().isEmpty() || includes(gap.name()) || RemoteArena.ownerOfPart(gap.name()).filter(this::includes).isPresent();
    }

    /// Refuses a name that the dump lacks, or that it has twice.
    void requireEachOnceIn(List<Item> outline) {
        Multiset<String> dumped = FluentIterable.from(outline).filter(Item.Structure.class).filter(one -> wholeOf(one).equals(one.name()))
                .transform(Item.Structure::name).toMultiset();
        for (String name : names) {
            if (!dumped.contains(name)) {
                String lack = FluentIterable.from(outline).filter(Item.Gap.class).firstMatch(gap -> gap.name().equals(name))
                        .transform(gap -> "; it lacks " + gap.detail()).or("");
                throw NoSuchNameException.of("the dump has no structure '" + name + "', and nothing has changed" + lack, null);
            }
            // Unreplicated memory has names of its own.
            Preconditions.checkArgument(dumped.count(name) == 1, "the dump has both memory and another structure named '%s', and nothing"
                    + " has changed; restore it to other nodes, destroy one of the two there, and dump the other", name);
        }
    }

    /// The name by which the user chooses a structure, since the parts of an arena are of no use alone.
    private String wholeOf(Item.Structure structure) {
        return RemoteArena.ownerOfPart(structure.name()).filter(_ -> isOfArena.test(structure)).orElse(structure.name());
    }
}
