package io.leasehold.rig;

import io.leasehold.testsupport.Relay;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;

/// The routes between the nodes, with a relay for each caller and callee. Clients reach the nodes directly, so they go on reading at a
/// leader that its peers have lost. Thread-safe.
public final class Network {
    /// By caller, then by callee. A node's own entry is its address in the catalogue, which all others fall back on.
    private final List<List<Relay>> relays = new ArrayList<>();

    /// It also has routes for one more node, the spare, which may join later.
    Network(TestCluster cluster) throws IOException {
        int spare = cluster.all().length;
        for (int from = 0; from <= spare; from++) {
            relays.add(new ArrayList<>());
            for (int to = 0; to <= spare; to++) {
                relays.getLast().add(cluster.relay(to));
            }
        }
    }

    public int spare() {
        return relays.size() - 1;
    }

    public Relay route(int from, int to) {
        return relays.get(from).get(to);
    }

    /// Breaks the routes from each caller to each callee that `isBroken` selects, and those through the catalogue's addresses. All reach
    /// the spare by that address alone, so it breaks only if `isBroken` selects the spare's route to itself.
    ///
    /// @param isSilent whether bytes are delayed until [#heal()]; otherwise connections are closed
    public void partition(BiPredicate<Integer, Integer> isBroken, boolean isSilent) {
        for (int from = 0; from < relays.size(); from++) {
            for (int to = 0; to < relays.size(); to++) {
                Relay relay = route(from, to);
                if ((from == to && from != spare()) || (isBroken.test(from, to) && !isSilent)) {
                    relay.cut();
                } else if (isBroken.test(from, to)) {
                    relay.hold();
                }
            }
        }
    }

    /// Breaks all routes between a node and the others.
    public void isolate(int node, boolean isSilent) {
        partition((from, to) -> from == node || to == node, isSilent);
    }

    /// Closes the connections between `some` and the other nodes, and then mends all routes that do not cross that line.
    public void separate(List<Integer> some) {
        BiPredicate<Integer, Integer> crosses = (from, to) -> some.contains(from) != some.contains(to);
        partition(crosses, false);
        for (int from = 0; from < relays.size(); from++) {
            for (int to = 0; to < relays.size(); to++) {
                if (from != to && !crosses.test(from, to)) {
                    route(from, to).restore();
                }
            }
        }
    }

    /// Closes the connections of a working route, and lets the caller make new ones at once.
    public void reset(int from, int to) {
        route(from, to).cut();
        route(from, to).restore();
    }

    public void heal() {
        relays.forEach(row -> row.forEach(Relay::restore));
    }
}
