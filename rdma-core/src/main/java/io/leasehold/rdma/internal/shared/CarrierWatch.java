package io.leasehold.rdma.internal.shared;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import jdk.management.VirtualThreadSchedulerMXBean;
import org.jspecify.annotations.Nullable;

/// Ends the hang of JDK-8369019 by lending carriers to the scheduler of virtual threads. Thread-safe.
///
/// In JDK 25, a platform thread sleeps at a free monitor if the JVM has offered that to a virtual thread which gets no carrier. If the
/// sleeper holds a jar, and all carriers wait to load a class, then the process stands still. Each jar may be held so, and this class
/// therefore needs none after its initialisation: it has no nested class, and logs on another thread.
final class CarrierWatch {
    private static final String NAME = "leasehold-carrier-watch";
    /// A hang lasts for about three of these.
    private static final long PAUSE_NANOS = 200_000_000;
    /// A carrier that waits for a monitor wakes now and then, and takes far less of a pause than this.
    private static final long IDLE_CPU_NANOS_MAX = PAUSE_NANOS / 100;
    private static final long POLL_NANOS = 10_000_000;
    private static final int POLLS_MAX = 3000;
    /// Each virtual thread ahead of the one that ends the hang may need the jar too, and then keeps a carrier.
    private static final int CARRIERS_MAX = Math.min(10_000, Integer.getInteger("jdk.virtualThreadScheduler.maxPoolSize", 10_000));
    /// Some class loaders search their jars even for this package of the JDK.
    private static final Class<VirtualThreadSchedulerMXBean> SCHEDULER = VirtualThreadSchedulerMXBean.class;
    private static final Timer TIMER = Threads.timer(NAME);
    private static final CarrierWatch OF_PROCESS = new CarrierWatch();

    private final Set<Object> users = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isScheduled = new AtomicBoolean();
    // Only the timer uses these.
    /// A virtual thread that no loan has got to run. Until it does, another loan is of no use.
    private @Nullable Thread stranded;
    private boolean hasWarned;

    private CarrierWatch() {
    }

    static void add(Object user) {
        OF_PROCESS.users.add(user);
        OF_PROCESS.schedule();
    }

    static void remove(Object user) {
        OF_PROCESS.users.remove(user);
    }

    private void schedule() {
        if (!users.isEmpty() && isScheduled.compareAndSet(false, true)) {
            Future<?> _ = TIMER.after(PAUSE_NANOS, () -> {
                try {
                    check();
                } finally {
                    isScheduled.set(false);
                    schedule();
                }
            });
        }
    }

    /// The cheap questions come first, so that a healthy process does not load the JDK's management classes.
    private void check() {
        List<Thread> blocked = platformThreads().filter(CarrierWatch::isBlocked).toList();
        if (blocked.isEmpty() || (stranded != null && stranded.isAlive())) {
            return;
        }
        LockSupport.parkNanos(PAUSE_NANOS);
        if (blocked.stream().anyMatch(CarrierWatch::isBlocked)) {
            VirtualThreadSchedulerMXBean scheduler = ManagementFactory.getPlatformMXBean(SCHEDULER);
            if (scheduler.getParallelism() < CARRIERS_MAX && awaitCarrier(blocked, scheduler) && carriersStandStill()
                    && awaitCarrier(blocked, scheduler)) {
                lend(blocked, scheduler);
                warnOnce();
            }
        }
    }

    /// The scheduler starts only as many carriers as it has work for, and ends them when they are idle.
    private void lend(List<Thread> blocked, VirtualThreadSchedulerMXBean scheduler) {
        int usual = scheduler.getParallelism();
        scheduler.setParallelism(CARRIERS_MAX);
        try {
            for (int poll = 0; poll < POLLS_MAX; poll++) {
                // Only new work makes the scheduler notice its room.
                stranded = Threads.virtual(NAME).start(() -> { });
                LockSupport.parkNanos(POLL_NANOS);
                if (!awaitCarrier(blocked, scheduler)) {
                    stranded = null;
                    return;
                }
            }
        } finally {
            // The application may have chosen a number meanwhile, and another copy of this class may have lent first.
            if (scheduler.getParallelism() == CARRIERS_MAX && usual < CARRIERS_MAX) {
                scheduler.setParallelism(usual);
            }
        }
    }

    private void warnOnce() {
        if (!hasWarned) {
            hasWarned = true;
            Threads.daemon(NAME).start(() -> System.getLogger(CarrierWatch.class.getName()).log(System.Logger.Level.WARNING,
                    "a thread stood at a monitor while all carriers were stuck (JDK-8369019), so Leasehold has briefly added carriers"));
        }
    }

    /// Carriers that compute are no hang, and more of them would only take the processors from the rest.
    private static boolean carriersStandStill() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        Map<Long, Long> before = platformThreads().filter(thread -> thread.getClass().getName().equals("jdk.internal.misc.CarrierThread"))
                .collect(Collectors.toMap(Thread::threadId, carrier -> threads.getThreadCpuTime(carrier.threadId())));
        LockSupport.parkNanos(PAUSE_NANOS);
        return before.entrySet().stream().allMatch(one -> threads.getThreadCpuTime(one.getKey()) - one.getValue() < IDLE_CPU_NANOS_MAX);
    }

    /// Whether virtual threads wait for a carrier, and one of these threads for a monitor that no platform thread holds.
    private static boolean awaitCarrier(List<Thread> threads, VirtualThreadSchedulerMXBean scheduler) {
        return scheduler.getQueuedVirtualThreadCount() > 0 && threads.stream().anyMatch(thread -> {
            // This calls a thread at a free monitor runnable, and only the thread itself tells its true state.
            ThreadInfo info = ManagementFactory.getThreadMXBean().getThreadInfo(thread.threadId());
            return info != null && info.getLockOwnerId() < 0 && isBlocked(thread);
        });
    }

    private static Stream<Thread> platformThreads() {
        ThreadGroup root = Thread.currentThread().getThreadGroup();
        while (root.getParent() != null) {
            root = root.getParent();
        }
        // The next check finds a thread that starts between the two calls.
        Thread[] all = new Thread[root.activeCount()];
        return Arrays.stream(all, 0, root.enumerate(all));
    }

    private static boolean isBlocked(Thread thread) {
        return thread.getState() == Thread.State.BLOCKED;
    }
}
