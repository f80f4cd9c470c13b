package io.leasehold.examples;

import io.leasehold.lease.OutcomeUnknownException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// A process of [WordCount] that puts its share of the chunks on the queue.
final class Producer {
    private static final long ROOM_PATIENCE_SECONDS = 60;

    private Producer() {
    }

    /// Puts every chunk whose number is `share` modulo `shares`.
    ///
    /// @return the exit code
    static int run(WordCountStore.Place place, int share, int shares, String encoding, List<Path> files)
            throws IOException, InterruptedException {
        Lifeline lifeline = Lifeline.ofStandardInput();
        try (WordCountStore store = WordCountStore.open(place)) {
            for (Chunk chunk : Chunk.split(files, encoding)) {
                if (lifeline.isCut()) {
                    return 1;
                }
                if (chunk.number() % shares == share) {
                    put(store, chunk);
                }
            }
            return 0;
        }
    }

    static void put(WordCountStore store, Chunk chunk) throws InterruptedException {
        while (true) {
            try {
                if (store.chunks().offer(chunk, ROOM_PATIENCE_SECONDS, TimeUnit.SECONDS)) {
                    return;
                }
                throw new IllegalStateException("the queue was full for " + ROOM_PATIENCE_SECONDS + " s");
            } catch (OutcomeUnknownException e) {
                // Consumers count a chunk once, however often it is queued.
                System.err.println("a producer puts chunk " + chunk.number() + " again: " + e.getMessage());
            }
        }
    }
}
