package io.leasehold.structures;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.NodeRestartedException;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.client.async.HoldTimer;
import io.leasehold.structures.internal.client.cluster.MachineStore;
import io.leasehold.structures.internal.client.work.WorkQueueType;
import io.leasehold.structures.internal.format.work.WorkShape;
import io.leasehold.structures.internal.retry.Pacing;
import io.leasehold.structures.internal.retry.Rejections;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Receives the jobs of a [RemoteWorkQueue], and runs a handler for each. It keeps the process alive until it is stopped. Thread-safe.
///
/// ```java
/// JobWorker worker = mails.work(4, job -> send(job.value()));
/// Runtime.getRuntime().addShutdownHook(new Thread(worker::close));
/// ```
///
/// The worker receives only as many jobs as it has free threads, and renews each job while its handler runs. If it loses a job all the
/// same, as after a long outage, it interrupts the handler. It keeps running through outages. While a job has its last delivery, the worker
/// receives no other jobs, so a job that crashes the process makes no other job a dead letter.
public final class JobWorker implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger(JobWorker.class.getName());
    private static final Duration RECEIVE_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration CLOSE_GRACE = Duration.ofSeconds(25);
    /// For an interrupted handler to end, and for its job to be released.
    private static final Duration INTERRUPT_GRACE = Duration.ofSeconds(2);
    private static final int DELAY_DOUBLINGS_MAX = 10;
    private static final long SECOND_NANOS = 1_000_000_000;

    private final String name;
    private final int threads;
    private final MachineStore store;
    private final Pacing pacing;
    private final Semaphore free;
    private final Set<Run> running = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private volatile @Nullable Thread receiver;
    private volatile boolean isStopping;
    private volatile boolean isInterrupting;
    private volatile WorkShape shape;
    private long shapeNanos;

    /// What a worker does with a job.
    ///
    /// @param <E> the values of the jobs
    @FunctionalInterface
    public interface Handler<E> {
        /// Processes a job. If the handler returns without settling the job, the worker acknowledges it. If the handler throws, the worker
        /// releases the job with the exception as its reason, and with a delay of a second that doubles with each delivery, up to 17
        /// minutes.
        void handle(Job<E> job) throws Exception;
    }

    JobWorker(String name, int threads, MachineStore store, Pacing pacing) {
        this.name = name;
        this.threads = threads;
        this.store = store;
        this.pacing = pacing;
        free = new Semaphore(threads);
        shapeNanos = pacing.clock().getAsLong();
        shape = WorkQueueType.shapeOf(store);
    }

    <E> void start(RemoteWorkQueue<E> queue, Handler<E> handler) {
        receiver = Threads.daemon("leasehold-worker").daemon(false).start(() -> {
            Throwable failure = null;
            try (ExecutorService handlers = Executors.newCachedThreadPool(Threads.daemon("leasehold-job").factory())) {
                try {
                    receiveAll(queue, job -> new Run(job, () -> handler.handle(job)).start(handlers));
                } catch (InterruptedException _) {
                    // It is stopping.
                } catch (RuntimeException | Error e) {
                    LOG.log(Level.ERROR, "a worker of work queue '" + name + "' ends", e);
                    failure = e;
                }
                stopInterrupts();
                free.acquireUninterruptibly(threads);
            } finally {
                if (failure == null) {
                    ended.complete(null);
                } else {
                    ended.completeExceptionally(failure);
                }
            }
        });
    }

    private synchronized void stopInterrupts() {
        isStopping = true;
        boolean _ = Thread.interrupted();
    }

    private <E> void receiveAll(RemoteWorkQueue<E> queue, Function<Job<E>, CountDownLatch> start) throws InterruptedException {
        while (!isStopping) {
            free.acquire();
            int unused = 1 + free.drainPermits();
            CountDownLatch last = null;
            try {
                for (Job<E> job : receive(queue, unused)) {
                    CountDownLatch done = start.apply(job);
                    unused--;
                    last = job.deliveries() > 1 && job.deliveries() >= shape.maxDeliveries() ? done : last;
                }
            } finally {
                free.release(unused);
            }
            if (last != null) {
                last.await();
            }
        }
    }

    private <E> List<Job<E>> receive(RemoteWorkQueue<E> queue, int most) throws InterruptedException {
        List<Job<E>> jobs = List.of();
        try {
            jobs = queue.receive(most, RECEIVE_TIMEOUT);
            // Another client may have shortened the visibility timeout.
            if (!jobs.isEmpty() && pacing.clock().getAsLong() - shapeNanos > SECOND_NANOS) {
                shapeNanos = pacing.clock().getAsLong();
                shape = WorkQueueType.shapeOf(store);
            }
        } catch (LeaseException e) {
            if (e instanceof NoSuchNameException || e instanceof NodeRestartedException || Rejections.isOfPolicy(e)) {
                throw e;
            }
            LOG.log(Level.WARNING, "a worker of work queue ''{0}'' tries again: {1}", name, e.getMessage());
            pacing.pause(jobs.isEmpty() ? SECOND_NANOS : 0);
        }
        return jobs;
    }

    private interface Work {
        void run() throws Exception;
    }

    /// One delivery, from its receipt until it is settled.
    private final class Run {
        private final Job<?> job;
        private final Work work;
        // Guarded by this.
        private @Nullable Thread thread;
        private @Nullable Future<?> renewal;
        private boolean isOver;

        Run(Job<?> job, Work work) {
            this.job = job;
            this.work = work;
        }

        CountDownLatch start(Executor handlers) {
            CountDownLatch done = new CountDownLatch(1);
            handlers.execute(() -> {
                running.add(this);
                try {
                    settle(handle());
                } catch (LeaseException | IllegalStateException e) {
                    LOG.log(Level.WARNING, "job " + job.id() + " of work queue '" + name + "' may be delivered again", e);
                } finally {
                    running.remove(this);
                    done.countDown();
                    free.release();
                }
            });
            return done;
        }

        /// Returns what the handler has thrown.
        private @Nullable Throwable handle() {
            synchronized (this) {
                thread = Thread.currentThread();
                renewLater();
            }
            try {
                if (isInterrupting) {
                    throw new InterruptedException("the worker has stopped");
                }
                work.run();
                return null;
            } catch (Exception | Error e) {
                return e;
            } finally {
                synchronized (this) {
                    isOver = true;
                    Objects.requireNonNull(renewal).cancel(false);
                    boolean _ = Thread.interrupted();
                }
            }
        }

        private void settle(@Nullable Throwable failure) {
            if (failure != null) {
                LOG.log(Level.WARNING, "job " + job.id() + " of work queue '" + name + "' has failed", failure);
            }
            Duration delay = Duration.ofSeconds(isInterrupting ? 0 : 1L << Math.min(job.deliveries() - 1, DELAY_DOUBLINGS_MAX));
            if (!job.isSettled() && !(failure == null ? job.acknowledge() : job.release(delay, failure.toString()))) {
                LOG.log(Level.WARNING, "job " + job.id() + " of work queue '" + name + "' has timed out while it ran");
            }
        }

        private synchronized void renewLater() {
            if (!isOver) {
                renewal = HoldTimer.after(shape.visibility().toNanos() / 3,
                        () -> Threads.upkeep("leasehold-job-renewal").start(this::renew));
            }
        }

        private void renew() {
            boolean isLost;
            try {
                isLost = !job.renew();
            } catch (LeaseException | IllegalStateException e) {
                isLost = e instanceof NoSuchNameException || e instanceof NodeRestartedException || e instanceof IllegalStateException;
            }
            if (!isLost) {
                renewLater();
            } else if (!job.isSettled()) {
                interrupt();
            }
        }

        synchronized void interrupt() {
            if (!isOver && thread != null) {
                thread.interrupt();
            }
        }

        synchronized boolean isOwn() {
            return Thread.currentThread().equals(thread);
        }
    }

    /// Completes when the worker has ended and no handler runs. It fails if the queue is gone, or the principal may not use it.
    public CompletableFuture<Void> whenEnded() {
        return ended.copy();
    }

    synchronized void stopReceiving() {
        if (!isStopping) {
            isStopping = true;
            Objects.requireNonNull(receiver).interrupt();
        }
    }

    /// Receives no more jobs, and waits up to `grace` for those that run. It then interrupts their handlers, and releases the jobs of those
    /// that throw, without a delay. A handler that calls this does not wait.
    ///
    /// @return whether all handlers have ended within `grace`
    public boolean stop(Duration grace) {
        stopReceiving();
        if (running.stream().anyMatch(Run::isOwn)) {
            return false;
        }
        boolean isInTime = awaitEnd(grace);
        if (!isInTime) {
            isInterrupting = true;
            running.forEach(Run::interrupt);
            boolean _ = awaitEnd(INTERRUPT_GRACE);
        }
        return isInTime;
    }

    private boolean awaitEnd(Duration timeout) {
        try {
            Uninterruptibles.getUninterruptibly(ended, timeout);
        } catch (ExecutionException | TimeoutException _) {
            // The caller needs only the state.
        }
        return ended.isDone();
    }

    /// As [#stop], with 25 s.
    @Override
    public void close() {
        boolean _ = stop(CLOSE_GRACE);
    }
}
