package io.leasehold.trials.replicated;

import io.leasehold.testsupport.Ports;
import io.leasehold.testsupport.Relay;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;

/// The routes between the nodes, with a relay for each caller and callee. Clients reach the nodes directly, so they go on reading at a
/// leader that its peers have lost. Thread-safe.
final class Network implements AutoCloseable {
    private final List<Integer> ports;
    /// By caller, then by callee. A node's own entry is its address in the catalogue, which all others fall back on.
    private final List<List<Relay>> relays = new ArrayList<>();

    /// It also has routes for one more node, the spare, which is a member only while a group moves.
    Network(int founders) throws IOException {
        int nodes = founders + 1;
        ports = IntStream.range(0, nodes).mapToObj(_ -> Ports.unused()).toList();
        for (int from = 0; from < nodes; from++) {
            relays.add(new ArrayList<>());
            for (int port : ports) {
                relays.getLast().add(new Relay(port));
            }
        }
    }

    int spare() {
        return ports.size() - 1;
    }

    int port(int node) {
        return ports.get(node);
    }

    /// The addresses at which the founders listen.
    List<String> addresses() {
        return ports.stream().limit(spare()).map(port -> "127.0.0.1:" + port).toList();
    }

    /// The list of members that a node is started with.
    List<String> membersOf(int node) {
        return relays.get(node).stream().limit(Math.max(spare(), node + 1)).map(Relay::address).toList();
    }

    /// Breaks the routes from each caller to each callee that `isBroken` selects, and those through the catalogue's addresses. All reach
    /// the spare by that address alone, so it breaks only if `isBroken` selects the spare's route to itself.
    ///
    /// @param isSilent whether bytes are delayed until [#heal()]; otherwise connections are closed
    void partition(BiPredicate<Integer, Integer> isBroken, boolean isSilent) {
        for (int from = 0; from < ports.size(); from++) {
            for (int to = 0; to < ports.size(); to++) {
                Relay relay = relays.get(from).get(to);
                if ((from == to && from != spare()) || (isBroken.test(from, to) && !isSilent)) {
                    relay.cut();
                } else if (isBroken.test(from, to)) {
                    relay.hold();
                }
            }
        }
    }

    /// Breaks all routes between a node and the others.
    void isolate(int node, boolean isSilent) {
        partition((from, to) -> from == node || to == node, isSilent);
    }

    /// Closes the connections between `some` and the other nodes, and then mends all routes that do not cross that line.
    void separate(List<Integer> some) {
        BiPredicate<Integer, Integer> crosses = (from, to) -> some.contains(from) != some.contains(to);
        partition(crosses, false);
        for (int from = 0; from < ports.size(); from++) {
            for (int to = 0; to < ports.size(); to++) {
                if (from != to && !crosses.test(from, to)) {
                    relays.get(from).get(to).restore();
                }
            }
        }
    }

    /// Closes the connections of a working route, and lets the caller make new ones at once.
    void reset(int from, int to) {
        relays.get(from).get(to).cut();
        relays.get(from).get(to).restore();
    }

    void heal() {
        relays.forEach(row -> row.forEach(Relay::restore));
    }

    @Override
    public void close() {
        relays.forEach(row -> row.forEach(Relay::close));
    }
}
