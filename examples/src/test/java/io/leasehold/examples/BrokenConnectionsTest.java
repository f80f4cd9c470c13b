package io.leasehold.examples;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.rdma.Link;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Relay;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// The demo's producer and consumer go on when a broken connection leaves an operation in doubt.
@Tag("long")
@Timeout(180)
final class BrokenConnectionsTest {
    private static final Duration LONG = Duration.ofSeconds(60);
    private static final int CUTS = 12;

    @Test
    void eachChunkCountsOnce() throws Exception {
        NodeOptions options = NodeOptions.ofMemory(128 << 20);
        AtomicInteger produced = new AtomicInteger();
        AtomicBoolean isCalm = new AtomicBoolean();
        AtomicBoolean isOver = new AtomicBoolean();
        try (MemoryNode node = MemoryNode.start(options.withDevice(options.device().withAddress("127.0.0.1", 0).withLinks(Link.TCP)));
                Relay relay = new Relay(node.address().port(), Duration.ofMillis(1));
                WordCountStore direct = WordCountStore.open(new WordCountStore.Place(node.address().toString(), "", "", LONG));
                WordCountStore fragile = WordCountStore.open(new WordCountStore.Place(relay.address(), "", "", LONG));
                ExecutorService threads = Executors.newCachedThreadPool()) {
            Future<?> consumer = threads.submit(() -> {
                Consumer.consume(fragile, 1, isOver::get);
                return null;
            });
            Future<?> producer = threads.submit(() -> {
                while (!isCalm.get()) {
                    Producer.put(fragile, new Chunk(produced.get(), 1, "word\n"));
                    produced.incrementAndGet();
                }
                return null;
            });
            try {
                for (int cut = 0; cut < CUTS; cut++) {
                    int before = produced.get();
                    Await.until(LONG, "the producer goes on", () -> produced.get() > before + 5 || producer.isDone());
                    relay.cut();
                    relay.restore();
                }
                isCalm.set(true);
                producer.get();
                Await.until(LONG, "all chunks are counted", () -> direct.counters().size() == produced.get() || consumer.isDone());
            } finally {
                isCalm.set(true);
                isOver.set(true);
            }
            consumer.get();
            assertThat(direct.tallies().get("word").count()).isEqualTo(produced.get());
        }
    }
}
