package io.leasehold.examples.votes;

import io.leasehold.examples.DurableNodes;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemotePriorityQueue;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;

/// Many readers vote for articles at once, and then one asks for the best five.
public final class Votes {
    private Votes() {
    }

    /// Runs it on three new nodes, or with `--node ADDRESSES` on durable nodes.
    public static void main(String[] arguments) throws IOException, InterruptedException {
        System.exit(DurableNodes.runExample("votes", List.of(arguments), Votes::run));
    }

    static List<String> run(Leasehold client) {
        int replicas = DurableNodes.replicasFor(client);
        try (RemotePriorityQueue<String> votes = client.priorityQueue("ranking", Codec.UTF_8).replicas(replicas).open();
                ExecutorService readers = Executors.newVirtualThreadPerTaskExecutor()) {
            // Reader r votes for each article whose number divides r. Concurrent votes share a log entry.
            IntStream.rangeClosed(1, 200).mapToObj(reader -> CompletableFuture.runAsync(() -> IntStream.rangeClosed(2, 40)
                            .filter(article -> reader % article == 0).forEach(article -> votes.raise("article " + article, 1)), readers))
                    .toList().forEach(CompletableFuture::join);
            return votes.top(5).stream().map(score -> score.getKey() + ": " + score.getValue() + " votes").toList();
        }
    }
}
