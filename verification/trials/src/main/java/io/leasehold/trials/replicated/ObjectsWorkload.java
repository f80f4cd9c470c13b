package io.leasehold.trials.replicated;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.common.graph.GraphBuilder;
import com.google.common.graph.MutableGraph;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.ArenaBuilder;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteArena;
import io.leasehold.structures.RemoteGraph;
import io.leasehold.structures.RemotePriorityQueue;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/// A priority queue, a graph and an arena. Their one client outwaits every fault, and so knows what each result must be.
final class ObjectsWorkload implements Workload {
    private static final int KEYS = 8;
    private static final int PAGE_BYTES = 4096;
    /// Twice as many as the arena's cache holds.
    private static final int PAGES = 32;

    private final RemotePriorityQueue<Integer> queue;
    private final RemoteGraph<Integer> graph;
    private final ArenaBuilder arenas;
    private final RandomGenerator random;
    private final Map<Integer, Long> priorities = new HashMap<>();
    private final MutableGraph<Integer> edges = GraphBuilder.undirected().allowsSelfLoops(true).build();
    private final long[] words = new long[PAGES];
    private RemoteArena arena;
    private int turn;

    ObjectsWorkload(TestCluster nodes, RandomGenerator random) {
        this.random = random;
        Leasehold client = nodes.connect();
        queue = client.priorityQueue("priorities", Codec.INT).timeout(TestCluster.LONG).replicasOn(nodes.all()).open();
        graph = client.graph("graph", Codec.INT).timeout(TestCluster.LONG).replicasOn(nodes.all()).open();
        // The client must not try to flush it when the nodes have gone.
        arenas = RemoteArena.builder(client.session()).named("arena").residentBytes(PAGES / 2L * PAGE_BYTES).timeout(TestCluster.LONG)
                .replicasOn(nodes.all());
        arena = arenas.open();
        arena.setRoot(arena.calloc(PAGES, PAGE_BYTES));
        IntStream.range(0, KEYS).forEach(edges::addNode);
    }

    @Override
    public List<BooleanSupplier> begin(int round) {
        return List.of(this::step);
    }

    private boolean step() {
        int key = random.nextInt(KEYS);
        int other = random.nextInt(KEYS);
        switch (turn++ % 3) {
            case 0 -> expect("priority", queue.raise(key, other + 1L), priorities.merge(key, other + 1L, Long::sum));
            case 1 -> {
                expect("edge", edges.removeEdge(key, other) ? graph.removeEdge(key, other)
                        : edges.putEdge(key, other) && graph.addEdge(key, other), true);
                expect("degree", graph.degree(other), (long) edges.adjacentNodes(other).size());
            }
            default -> {
                int page = random.nextInt(PAGES);
                checkPage(page);
                arena.putLong(arena.root() + (long) page * PAGE_BYTES, ++words[page]);
                arena.flush();
            }
        }
        return true;
    }

    private void checkPage(int page) {
        expect("page", arena.getLong(arena.root() + (long) page * PAGE_BYTES), words[page]);
    }

    private static void expect(String what, Object found, Object expected) {
        assertEquals(expected, found, "an object is not linearizable, as shown by its " + what);
    }

    @Override
    public void check() {
        expect("priorities", Set.copyOf(queue.top(KEYS)), priorities.entrySet());
        edges.nodes().forEach(vertex -> expect("neighbours", Set.copyOf(graph.neighbours(vertex)), edges.adjacentNodes(vertex)));
        arena.close();
        arena = arenas.open();
        IntStream.range(0, PAGES).forEach(this::checkPage);
    }
}
