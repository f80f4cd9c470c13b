package io.leasehold.examples.graph;

import io.leasehold.examples.DurableNodes;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteGraph;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/// Many threads build a hypercube of 64 vertices. One then removes an edge, and measures the detour.
public final class Graph {
    private Graph() {
    }

    /// Runs it on three new nodes, or with `--node ADDRESSES` on durable nodes.
    public static void main(String[] arguments) throws IOException, InterruptedException {
        System.exit(DurableNodes.runExample("graph", List.of(arguments), Graph::run));
    }

    static List<String> run(Leasehold client) {
        int replicas = DurableNodes.replicasFor(client);
        try (RemoteGraph<Long> graph = client.graph("hypercube", Codec.LONG).replicas(replicas).open();
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            LongStream.range(0, 64).mapToObj(vertex -> CompletableFuture.runAsync(() -> IntStream.range(0, 6)
                    .forEach(bit -> graph.addEdge(vertex, vertex ^ (1L << bit))), threads))
                    .toList().forEach(CompletableFuture::join);
            graph.removeEdge(0L, 1L);
            return List.of("neighbours of 1: " + graph.neighbours(1L), "edges from 0 to 1: " + distance(graph, 0, 1));
        }
    }

    /// Searches breadth first, and returns -1 if there is no path.
    private static int distance(RemoteGraph<Long> graph, long from, long to) {
        Set<Long> seen = new HashSet<>(List.of(from));
        List<Long> frontier = List.of(from);
        int edges = 0;
        for (; !frontier.isEmpty() && !frontier.contains(to); edges++) {
            frontier = frontier.stream().flatMap(vertex -> graph.neighbours(vertex).stream()).filter(seen::add).toList();
        }
        return frontier.isEmpty() ? -1 : edges;
    }
}
