package io.leasehold.runner;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Runs jobs in their order, several at a time. It keeps a [Fork] for later jobs of its module, which then find its code compiled.
final class JobQueue {
    private static final int IDLE_FORKS_MAX = 6;

    private final Deque<Job> waiting;
    private final Deque<Fork> idle = new ArrayDeque<>();
    private final Function<Job, List<String>> options;
    private final Duration limit;
    private final Report report;

    /// Each job may take up to `limit`, in a JVM with these `options`.
    JobQueue(List<Job> jobs, Function<Job, List<String>> options, Duration limit, Report report) {
        waiting = new ArrayDeque<>(jobs);
        this.options = options;
        this.limit = limit;
        this.report = report;
    }

    void run(int atOnce) throws InterruptedException, ExecutionException {
        Callable<Boolean> worker = () -> {
            for (Job job = next(); job != null; job = next()) {
                run(job);
            }
            return true;
        };
        try (ExecutorService threads = Executors.newFixedThreadPool(atOnce)) {
            for (Future<Boolean> ended : threads.invokeAll(Collections.nCopies(atOnce, worker))) {
                ended.get();
            }
        }
    }

    private void run(Job job) throws IOException, InterruptedException {
        Fork fork = forkFor(job);
        Outcome outcome = fork.run(job, limit, report.logOf(job));
        report.add(job, outcome);
        for (Fork spare : finish(job, outcome, fork)) {
            spare.close();
        }
    }

    private synchronized @Nullable Job next() {
        return waiting.poll();
    }

    private synchronized Fork forkFor(Job job) throws IOException {
        Optional<Fork> warm = idle.stream().filter(fork -> fork.suits(job)).findFirst();
        warm.ifPresent(idle::remove);
        return warm.isPresent() ? warm.get() : new Fork(job, options.apply(job));
    }

    /// Returns the forks that are no longer needed.
    private synchronized List<Fork> finish(Job job, Outcome outcome, Fork fork) {
        if (outcome.hasOptimisedTests()) {
            waiting.add(new Job(job.module(), job.className(), true));
        }
        List<Fork> spare = new ArrayList<>();
        if (outcome.hasFailed()) {
            // What a failed test has left running must not fail others.
            spare.add(fork);
        } else {
            idle.addFirst(fork);
        }
        List<Fork> kept = idle.stream().filter(one -> waiting.stream().anyMatch(one::suits)).limit(IDLE_FORKS_MAX).toList();
        idle.stream().filter(one -> !kept.contains(one)).forEach(spare::add);
        idle.retainAll(kept);
        return spare;
    }
}
