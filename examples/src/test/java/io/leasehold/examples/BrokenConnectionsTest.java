package io.leasehold.examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.rdma.Link;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Relay;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// The demo's producer and consumer go on after a broken connection, also if it leaves an operation in doubt.
@Tag("long")
@Timeout(180)
final class BrokenConnectionsTest {
    private static final Duration LONG = Duration.ofSeconds(60);
    private static final int CUTS = 12;

    private static MemoryNode startNode() {
        NodeOptions options = NodeOptions.ofMemory(128 << 20);
        return MemoryNode.start(options.withDevice(options.device().withAddress("127.0.0.1", 0).withLinks(Link.TCP)));
    }

    private static WordCountStore open(String address, Duration patience) {
        return WordCountStore.open(new WordCountStore.Place(address, "", "", patience));
    }

    private static Future<?> consume(ExecutorService threads, WordCountStore store, AtomicBoolean isOver) {
        return threads.submit(() -> {
            Consumer.consume(store, 1, isOver::get);
            return null;
        });
    }

    @Test
    void eachChunkCountsOnce() throws Exception {
        AtomicInteger produced = new AtomicInteger();
        AtomicBoolean isCalm = new AtomicBoolean();
        AtomicBoolean isOver = new AtomicBoolean();
        try (MemoryNode node = startNode();
                Relay relay = new Relay(node.address().port(), Duration.ofMillis(1));
                WordCountStore direct = open(node.address().toString(), LONG);
                WordCountStore fragile = open(relay.address(), LONG);
                ExecutorService threads = Executors.newCachedThreadPool()) {
            Future<?> consumer = consume(threads, fragile, isOver);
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

    @Test
    void aConsumerOutwaitsAnOutageThatItsTimedCallsDoNot() throws Exception {
        AtomicBoolean isOver = new AtomicBoolean();
        try (MemoryNode node = startNode();
                Relay relay = new Relay(node.address().port());
                WordCountStore direct = open(node.address().toString(), LONG);
                WordCountStore fragile = open(relay.address(), LONG);
                WordCountStore impatient = open(relay.address(), Duration.ofSeconds(5));
                ExecutorService threads = Executors.newCachedThreadPool()) {
            relay.cut();
            Future<?> patient = consume(threads, fragile, isOver);
            try {
                Future<?> other = consume(threads, impatient, isOver);
                assertThatThrownBy(() -> other.get(LONG.toSeconds(), TimeUnit.SECONDS)).hasCauseInstanceOf(NodeUnavailableException.class);
                relay.restore();
                Producer.put(direct, new Chunk(0, 1, "word\n"));
                Await.until(LONG, "the chunk is counted", () -> direct.counters().size() == 1 || patient.isDone());
            } finally {
                isOver.set(true);
            }
            patient.get();
            assertThat(direct.tallies().get("word").count()).isOne();
        }
    }
}
