package io.leasehold.lease.internal.client.lookup;

import io.leasehold.lease.AccessPolicy.Kind;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.lease.internal.client.session.SessionNodes;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.lease.internal.protocol.ControlMessage.DestroyKind;
import io.leasehold.lease.internal.protocol.ControlMessage.DestroyLife;
import io.leasehold.lease.internal.protocol.ControlMessage.Done;
import io.leasehold.lease.internal.protocol.ControlMessage.LookUp;
import io.leasehold.lease.internal.protocol.Feature;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Says how far the nodes have got in destroying a cluster's structure together.
///
/// The root goes first, since its node may refuse, and since a client could otherwise add a part to it. All the rest takes one more round
/// trip. Each request names the life that it means, so a late one harms no later structure. A client that does not know the life needs a
/// third round trip to learn it.
///
/// @param word of the only life that the catalogue's single steps may go on with; 0 if nothing has happened to what the name means
/// @param isDestroyed whether the root is known to be gone
/// @param isComplete whether nothing is left
public record ClusterRemoval(long word, boolean isDestroyed, boolean isComplete) {

    private static final ClusterRemoval NONE = new ClusterRemoval(0, false, false);

    /// Destroys what `name` means if it is a `kind`, as far as nothing is unusual.
    ///
    /// @param likely the word that the name had when the client opened it, or 0
    /// @throws OutcomeUnknownException if that life may have been destroyed, and a registrar has another
    public static ClusterRemoval run(SessionNodes nodes, String name, String kind, long likely) {
        Registrars registrars = Registrars.of(nodes);
        if (!registrars.areAllReady()) {
            return NONE;
        }
        try (Round round = new Round(nodes, "destroy heap " + name)) {
            Map<Integer, Round.Sent> lookups = round.sendAll(registrars.all(), _ -> lookUp(Kind.HEAP, name));
            Optional<Round.Sent> early = destroyRoot(nodes, round, new DestroyKind(name, likely, kind));
            Map<Integer, NameView> views = registrars.await(lookups);
            boolean isKnown = registrars.vouchFor(views);
            if (early.isPresent() && mayHaveDestroyed(early.get())) {
                if (registrars.entries(views).stream().anyMatch(entry -> entry.word() != 0 && entry.word() != likely)) {
                    ClusterRemoval _ = after(early.get(), nodes, round, new DestroyLife(Kind.HEAP, name, likely));
                    // The other life may be older than this call, or a rival may have created it since, and then it has to stay.
                    throw OutcomeUnknownException.of("the structure that this client has opened as '" + name + "' may have been"
                            + " destroyed, but a node has another under that name, which stays: look the name up", null);
                }
                return isKnown ? after(early.get(), nodes, round, new DestroyLife(Kind.HEAP, name, likely))
                        : new ClusterRemoval(likely, false, false);
            }
            long word = isKnown ? registrars.agreedWord(views) : 0;
            return destroyRoot(nodes, round, new DestroyKind(name, word, kind))
                    .map(sent -> after(sent, nodes, round, new DestroyLife(Kind.HEAP, name, word))).orElse(NONE);
        }
    }

    /// The word of the named memory `name`; 0 if there is none, or anything is unusual.
    public static long wordOfMemory(SessionNodes nodes, String name) {
        Registrars registrars = Registrars.of(nodes);
        if (!registrars.areAllReady()) {
            return 0;
        }
        try (Round round = new Round(nodes, "free " + name)) {
            Map<Integer, NameView> views = registrars.await(round.sendAll(registrars.all(), _ -> lookUp(Kind.NAMED, name)));
            return views.keySet().containsAll(registrars.all()) && registrars.vouchFor(views) ? registrars.agreedWord(views) : 0;
        }
    }

    /// Has the registrars drop the word of named memory that is gone, and returns whether all have.
    public static boolean forgetMemory(SessionNodes nodes, String name, long word) {
        List<Integer> all = Registrars.of(nodes).all();
        try (Round round = new Round(nodes, "free " + name)) {
            return round.sendAll(all, _ -> new DestroyLife(Kind.NAMED, name, word)).values().stream()
                    .filter(sent -> sent.await(Done.class).isPresent()).count() == all.size();
        }
    }

    private static LookUp lookUp(Kind kind, String name) {
        return new LookUp(kind, name, true, false, false, 0, ByteBuffer.allocate(0), List.of());
    }

    private static boolean mayHaveDestroyed(Round.Sent root) {
        return root.await(Done.class).isPresent() || root.isInDoubt();
    }

    private static Optional<Round.Sent> destroyRoot(SessionNodes nodes, Round round, DestroyKind request) {
        int home = ReservedNames.nodeOf(request.word());
        return request.word() == 0 || !nodes.numbers().contains(home) || !nodes.seemsWell(home) ? Optional.empty()
                : round.send(home, request);
    }

    private static ClusterRemoval after(Round.Sent root, SessionNodes nodes, Round round, DestroyLife rest) {
        if (root.await(Done.class).isEmpty()) {
            return root.isInDoubt() ? new ClusterRemoval(rest.word(), false, false) : NONE;
        }
        List<Integer> all = nodes.numbers();
        boolean isComplete = all.stream().allMatch(node -> nodes.seemsWell(node) && offersLookups(nodes, node))
                && round.sendAll(all, _ -> rest).values().stream().filter(sent -> sent.await(Done.class).isPresent()).count() == all.size();
        return new ClusterRemoval(rest.word(), true, isComplete);
    }

    private static boolean offersLookups(SessionNodes nodes, int node) {
        try {
            return nodes.at(node).offers(Feature.LOOKUPS);
        } catch (LeaseException _) {
            return false;
        }
    }
}
