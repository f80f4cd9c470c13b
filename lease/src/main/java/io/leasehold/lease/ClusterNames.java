package io.leasehold.lease;

import io.leasehold.lease.internal.client.session.SessionNodes;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.lease.internal.time.SystemClock;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/// Opens, makes and frees the named things of a cluster by its [Catalogue]. Thread-safe.
final class ClusterNames {
    private static final System.Logger LOG = System.getLogger(ClusterNames.class.getName());

    private final SessionNodes nodes;
    private final Catalogue catalogue;
    private final IntFunction<Session> parts;

    /// @param parts the session's part at a node
    ClusterNames(SessionNodes nodes, Catalogue catalogue, IntFunction<Session> parts) {
        this.nodes = nodes;
        this.catalogue = catalogue;
        this.parts = parts;
    }

    /// A kind of thing that has names: what to do with one of them at its node, by its name there. Opening and destroying throw
    /// [NoSuchNameException] if there is none.
    ///
    /// @param name what the kind is called in the catalogue
    /// @param isSpread whether there may be more of it on other nodes, under the same name there
    record Kind<T>(String name, BiFunction<Session, String, T> open, BiFunction<Session, String, T> create,
            BiConsumer<Session, String> destroy, boolean isSpread) {
    }

    /// Opens what `name` means.
    ///
    /// @param placement where to make it if there is none, or [Placement.Anywhere] for the first with room of those that have a
    ///        claim to the name; `null` not to make it
    /// @throws NoSuchNameException if there is none and it is not to be made
    <T> T open(Kind<T> kind, String name, @Nullable Placement placement) {
        long deadlineNanos = nodes.at(Catalogue.NODE).deadline();
        for (int attempts = 1;; attempts++) {
            Catalogue.Entry entry = find(kind, name, placement != null);
            if (entry.isSet()) {
                try {
                    return kind.open.apply(parts.apply(entry.node()), ReservedNames.local(name, entry.word()));
                } catch (NoSuchNameException e) {
                    if (placement == null) {
                        throw new NoSuchNameException("there is no " + kind.name() + " '" + name + "': it was freed, or lost when node "
                                + entry.node() + " was started anew");
                    }
                }
            }
            T made = make(kind, name, placement, entry);
            if (made != null) {
                return made;
            }
            // The first attempt may have spent the time on a dead node, and the second finds what the winner has created.
            if (attempts > 1 && SystemClock.NANOS.getAsLong() - deadlineNanos > 0) {
                throw new LeaseConflictException("other clients kept creating and freeing " + kind.name() + " '" + name
                        + "' until the request timeout; try again");
            }
        }
    }

    /// Makes it, and has the name mean it.
    ///
    /// @return `null` if the name means something else by now
    private <T> @Nullable T make(Kind<T> kind, String name, Placement placement, Catalogue.Entry entry) {
        LeaseException failure = null;
        for (int node : order(name, placement)) {
            long word = catalogue.word(node);
            T made;
            try {
                made = kind.create.apply(parts.apply(node), ReservedNames.local(name, word));
            } catch (CapacityException | NodeUnavailableException e) {
                failure = failure == null ? e : failure;
                continue;
            }
            boolean isMine = catalogue.swap(entry, word);
            if (isMine && entry.isSet()) {
                sweepParts(kind, name, entry.word());
            } else if (!isMine) {
                sweep(kind, node, ReservedNames.local(name, word));
            }
            return isMine ? made : null;
        }
        if (!entry.isSet() && failure instanceof CapacityException) {
            // The node frees an empty entry after a swap, and each name that was refused would otherwise use one up.
            catalogue.swap(entry, 0);
        }
        throw failure != null ? failure : new NodeUnavailableException("the cluster has no memory node for '" + name + "'");
    }

    private List<Integer> order(String name, Placement placement) {
        if (!(placement instanceof Placement.Anywhere)) {
            return nodes.order(placement);
        }
        // Those that seem well, in the order of their claims, and then the others.
        List<Integer> claims = Placement.order(name, nodes.numbers());
        List<Integer> order = new ArrayList<>(claims.stream().filter(nodes::seemsWell).toList());
        Set<Integer> well = Set.copyOf(order);
        claims.stream().filter(number -> !well.contains(number)).forEach(order::add);
        return order;
    }

    /// Destroys what `name` means, and then has it mean nothing. In this order the node's policy can refuse before anything has changed,
    /// and a client that dies in between leaves the rest to the next one that uses the name.
    ///
    /// @param destroy destroys it at the node to which the name leads, by its name there
    /// @throws NoSuchNameException if it meant nothing
    <T> void free(Kind<T> kind, String name, BiConsumer<Session, String> destroy) {
        Catalogue.Entry entry = find(kind, name, false);
        boolean isDestroyed = destroyIfReachable(kind, entry.node(), ReservedNames.local(name, entry.word()), destroy);
        sweepParts(kind, name, entry.word());
        try {
            if (!catalogue.swap(entry, 0) && !isDestroyed) {
                throw noSuchName(kind, name);
            }
        } catch (LeaseException e) {
            if (!isDestroyed) {
                throw e;
            }
            LOG.log(System.Logger.Level.DEBUG, "the catalogue keeps an entry for '" + name + "', which leads to nothing", e);
        }
    }

    /// A name must not stay bound to a node that has died, so only the failures of a node that still responds are thrown.
    ///
    /// @return whether this call destroyed it
    private boolean destroyIfReachable(Kind<?> kind, int node, String local, BiConsumer<Session, String> destroy) {
        Session part = null;
        try {
            part = parts.apply(node);
            destroy.accept(part, local);
            return true;
        } catch (NoSuchNameException _) {
            // It was lost when its node restarted, or another client is freeing it.
            return false;
        } catch (LeaseException e) {
            if (part == null ? !(e instanceof NodeUnavailableException) : nodes.seemsWell(node)) {
                throw e;
            }
            warnNotDestroyed(kind, node, local, e);
            return false;
        }
    }

    /// Where the thing is that `name` means, and what it is called there.
    Place place(Kind<?> kind, String name) {
        Catalogue.Entry entry = find(kind, name, false);
        return new Place(entry.node(), ReservedNames.local(name, entry.word()));
    }

    /// A node, and a name there.
    record Place(int node, String local) {
    }

    /// What the catalogue says of a name; set, unless it is to be made.
    private Catalogue.Entry find(Kind<?> kind, String name, boolean create) {
        try {
            Catalogue.Entry entry = catalogue.find(kind.name(), name, create);
            if (entry.isSet() || create) {
                return entry;
            }
        } catch (NoSuchNameException e) {
            // There never was such a name.
        }
        throw noSuchName(kind, name);
    }

    /// Destroys the parts on other nodes, after what the word leads to: without that nobody makes another part.
    private <T> void sweepParts(Kind<T> kind, String name, long word) {
        int first = Catalogue.node(word);
        for (int node : kind.isSpread() ? nodes.numbers() : List.<Integer>of()) {
            if (node != first) {
                sweep(kind, node, ReservedNames.local(name, word));
            }
        }
    }

    /// Destroys what no name means any more. If its node cannot be reached it stays there until the node ends.
    private <T> void sweep(Kind<T> kind, int node, String local) {
        try {
            kind.destroy.accept(parts.apply(node), local);
        } catch (NoSuchNameException _) {
            // It was never there, or is gone with the run of the node that had it.
        } catch (LeaseException e) {
            warnNotDestroyed(kind, node, local, e);
        }
    }

    private static void warnNotDestroyed(Kind<?> kind, int node, String local, LeaseException cause) {
        LOG.log(System.Logger.Level.WARNING, kind.name() + " '" + local + "' could not be destroyed at node " + node
                + "; if the node lives, it stays there until the node ends", cause);
    }

    private static NoSuchNameException noSuchName(Kind<?> kind, String name) {
        return new NoSuchNameException("there is no " + kind.name() + " '" + name + "' in the cluster");
    }
}
