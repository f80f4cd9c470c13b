package io.leasehold.tools;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;

/// Puts load on the nodes of a [TrainingMain], so that their JVM records which code is hot and how it runs.
final class TrainingLoad {

    private static final String VALUE = "v".repeat(100);
    private static final int KEYS = 20_000;
    /// A slow disk or a busy machine gives a cache with fewer profiles.
    private static final Duration PHASE_MAX = Duration.ofSeconds(20);

    private TrainingLoad() {
    }

    /// @param members the addresses of three durable members, with commas
    static void run(String members) throws InterruptedException {
        try (Leasehold client = connect(members, Link.TCP)) {
            Map<String, String> map = client.map("replicated", Codec.UTF_8, Codec.UTF_8).replicas(3).open();
            BlockingQueue<String> queue = client.queue("replicated-queue", Codec.UTF_8).replicas(3).open();
            repeat(4, 200, i -> use(map, queue, i));
            repeat(200, 150_000, i -> map.put("k" + i % KEYS, VALUE));
            repeat(1, 4000, i -> map.put("k" + i, VALUE));
            repeat(1, 10_000, i -> map.get("k" + i));
        }
        for (Link link : List.of(Link.TCP, Link.SHARED_MEMORY)) {
            try (Leasehold client = connect(members, link)) {
                Map<String, String> map = client.map("map", Codec.UTF_8, Codec.UTF_8).open();
                BlockingQueue<String> queue = client.queue("queue", Codec.UTF_8).open();
                repeat(8, 5000, i -> use(map, queue, i));
            } catch (LeaseException _) {
                // Not every system has shared memory to give.
            }
        }
    }

    private static Leasehold connect(String members, Link link) {
        return Leasehold.builder().nodes(members).options(SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(link)))
                .connect();
    }

    private static void use(Map<String, String> map, BlockingQueue<String> queue, int i) {
        map.put("k" + i, VALUE);
        map.merge("k" + i / 2, VALUE, (_, value) -> value);
        map.remove("k" + i / 4, map.getOrDefault("k" + i / 4, ""));
        queue.add(VALUE);
        queue.poll();
    }

    private static void repeat(int threads, int count, IntConsumer operation) throws InterruptedException {
        AtomicInteger left = new AtomicInteger(count);
        try (ExecutorService callers = Executors.newCachedThreadPool(Thread.ofPlatform().daemon().factory())) {
            for (int thread = 0; thread < threads; thread++) {
                callers.execute(() -> {
                    for (int i = left.getAndDecrement(); i > 0; i = left.getAndDecrement()) {
                        operation.accept(i);
                    }
                });
            }
            callers.shutdown();
            if (!callers.awaitTermination(PHASE_MAX.toNanos(), TimeUnit.NANOSECONDS)) {
                left.set(0);
            }
        }
    }
}
