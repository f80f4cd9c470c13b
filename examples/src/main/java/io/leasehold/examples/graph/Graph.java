package io.leasehold.examples.graph;

import io.leasehold.examples.DurableNodes;
import io.leasehold.examples.graph.Adjacency.Request;
import io.leasehold.examples.graph.Adjacency.Verb;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.ReplicatedObject;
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

    /// Runs it on three new nodes, or with `--node ADDRESSES` on durable nodes that have this package.
    public static void main(String[] arguments) throws IOException, InterruptedException {
        System.exit(DurableNodes.runExample("graph", List.of(arguments), Graph::run));
    }

    static List<String> run(Leasehold client) {
        int replicas = DurableNodes.replicasFor(client);
        try (ReplicatedObject<Request, List<Long>> graph = client.object("graph", new Adjacency()).replicas(replicas).open();
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            LongStream.range(0, 64).mapToObj(vertex -> CompletableFuture.runAsync(() -> IntStream.range(0, 6)
                    .forEach(bit -> graph.apply(new Request(Verb.LINK, vertex, vertex ^ (1L << bit)))), threads))
                    .toList().forEach(CompletableFuture::join);
            graph.apply(new Request(Verb.UNLINK, 0, 1));
            return List.of("neighbours of 1: " + neighbours(graph, 1), "edges from 0 to 1: " + distance(graph, 0, 1));
        }
    }

    private static List<Long> neighbours(ReplicatedObject<Request, List<Long>> graph, long vertex) {
        return graph.apply(new Request(Verb.NEIGHBOURS, vertex, vertex));
    }

    /// Searches breadth first, and returns -1 if there is no path.
    private static int distance(ReplicatedObject<Request, List<Long>> graph, long from, long to) {
        Set<Long> seen = new HashSet<>(List.of(from));
        List<Long> frontier = List.of(from);
        int edges = 0;
        for (; !frontier.isEmpty() && !frontier.contains(to); edges++) {
            frontier = frontier.stream().flatMap(vertex -> neighbours(graph, vertex).stream()).filter(seen::add).toList();
        }
        return frontier.isEmpty() ? -1 : edges;
    }
}
