package io.leasehold.structures.internal.client.async;

import com.google.common.collect.Lists;
import io.leasehold.rdma.internal.shared.Threads;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/// Runs independent steps that wait for nodes at the same time, so that they share their round trips. No step outlives the call.
public final class Overlap {
    /// How many steps of [#map] run at one time.
    public static final int STEPS_MAX = 16;
    private static final Threads.Starter WORKER = Threads.waiter("leasehold-overlap");

    private Overlap() {
    }

    /// Returns the result of `other`, while the calling thread runs `own`. If both fail, it throws the failure of `own`.
    public static <T> T beside(Supplier<T> other, Runnable own) {
        CompletableFuture<T> job = CompletableFuture.supplyAsync(other, WORKER::start);
        try {
            own.run();
        } finally {
            awaitEnd(job);
        }
        return Threads.await(job);
    }

    /// Returns the results in the order of `items`, or throws the first failure in that order.
    public static <T, R> List<R> map(List<T> items, Function<T, R> step) {
        if (items.size() == 1) {
            return List.of(step.apply(items.getFirst()));
        }
        List<R> results = new ArrayList<>();
        for (List<T> some : Lists.partition(items, STEPS_MAX)) {
            List<CompletableFuture<R>> jobs =
                    some.stream().map(item -> CompletableFuture.supplyAsync(() -> step.apply(item), WORKER::start)).toList();
            jobs.forEach(Overlap::awaitEnd);
            jobs.forEach(job -> results.add(Threads.await(job)));
        }
        return List.copyOf(results);
    }

    private static void awaitEnd(CompletableFuture<?> job) {
        boolean _ = job.handle((_, _) -> true).join();
    }
}
