package io.leasehold.vertx;

import io.leasehold.rig.TestCluster;
import io.leasehold.testkit.Await;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.AsyncMap;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/// The clustered Vert.x instances of one test, on the loopback address.
final class Instances implements AutoCloseable {
    private static final AtomicInteger CLUSTERS = new AtomicInteger();

    final String name = "test-" + CLUSTERS.incrementAndGet();
    private final List<Vertx> started = new ArrayList<>();

    record Instance(Vertx vertx, LeaseholdClustering manager) {
        String id() {
            return manager.getNodeId();
        }

        <K, V> AsyncMap<K, V> map(String name) {
            return await(vertx.sharedData().getAsyncMap(name));
        }

        /// Answers each request to the address with its own id.
        MessageConsumer<String> serve(String address) {
            MessageConsumer<String> consumer = vertx.eventBus().consumer(address, request -> request.reply(id()));
            await(consumer.completion());
            return consumer;
        }

        /// The id of the instance that answers, or the kind of the failure.
        String ask(String address) {
            return ask(address, DeliveryOptions.DEFAULT_TIMEOUT);
        }

        /// Asks until the answer is as expected. A message can be lost while the cluster changes, and only its timeout tells.
        void awaitAnswer(String address, String expected) {
            until(address + " answers " + expected, () -> ask(address, 2000).equals(expected));
        }

        private String ask(String address, long timeoutMillis) {
            DeliveryOptions options = new DeliveryOptions().setSendTimeout(timeoutMillis);
            return await(vertx.eventBus().<String>request(address, "who?", options).map(reply -> reply.body())
                    .otherwise(failure -> failure instanceof ReplyException reply ? reply.failureType().name() : failure.toString()));
        }
    }

    static <T> T await(Future<T> future) {
        try {
            return future.await(TestCluster.LONG.toSeconds(), TimeUnit.SECONDS);
        } catch (TimeoutException e) {
            throw new AssertionError(e);
        }
    }

    static void until(String what, BooleanSupplier condition) {
        Await.until(TestCluster.LONG, what, condition);
    }

    JsonObject settings() {
        return new JsonObject().put("name", name).put("host", "127.0.0.1");
    }

    Instance start(String nodes) {
        return start(new LeaseholdClustering(settings().put("nodes", nodes)));
    }

    Instance start(LeaseholdClustering manager) {
        return start(manager, new VertxOptions());
    }

    Instance start(LeaseholdClustering manager, VertxOptions options) {
        Vertx vertx = await(Vertx.builder().with(options.setEventLoopPoolSize(1)).withClusterManager(manager).buildClustered());
        started.add(vertx);
        return new Instance(vertx, manager);
    }

    @Override
    public void close() {
        await(Future.join(started.stream().map(Vertx::close).toList()));
    }
}
