package io.leasehold.rdma.internal.shared;

import java.io.File;
import java.lang.management.ManagementFactory;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import jdk.management.VirtualThreadSchedulerMXBean;

/// Runs into JDK-8369019 on one carrier while a device is open, and prints a line once it is past that.
final class HangingProcess extends URLClassLoader {
    private static final Object JAR = new Object();
    /// In the JDK, this is the list of a cleaner.
    private static final Object INNER = new Object();

    static {
        registerAsParallelCapable();
    }

    private HangingProcess() throws Exception {
        super(new URL[0], getPlatformClassLoader());
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            addURL(Path.of(entry).toUri().toURL());
        }
    }

    /// As Spring Boot's loader does, it searches its jar for all but the JDK's core.
    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith("java.")) {
            pass(JAR);
        }
        return super.loadClass(name, resolve);
    }

    /// The argument says how many virtual threads load a class.
    static void main(String[] arguments) throws Exception {
        HangingProcess library = new HangingProcess();
        Thread.currentThread().setContextClassLoader(library);
        Class<?> options = library.loadClass("io.leasehold.rdma.DeviceOptions");
        try (AutoCloseable _ = (AutoCloseable) library.loadClass("io.leasehold.rdma.RdmaDevice").getMethod("open", options)
                .invoke(null, options.getMethod("soft").invoke(null))) {
            for (Thread thread : library.hang(Integer.parseInt(arguments[0]))) {
                thread.join();
            }
        }
        await(() -> Thread.getAllStackTraces().keySet().stream().noneMatch(thread -> thread.getName().equals("leasehold-carrier-watch")));
        IO.println("parallelism " + ManagementFactory.getPlatformMXBean(VirtualThreadSchedulerMXBean.class).getParallelism());
    }

    private List<Thread> hang(int loaders) {
        List<Thread> threads = new ArrayList<>();
        synchronized (INNER) {
            threads.add(blocked(Thread.ofVirtual(), () -> pass(INNER)));
            threads.add(blocked(Thread.ofPlatform(), () -> {
                synchronized (JAR) {
                    return pass(INNER);
                }
            }));
            Callable<?> load = () -> Class.forName("io.leasehold.rdma.disni.Absent", false, this);
            threads.add(blocked(Thread.ofVirtual(), load));
            IntStream.range(1, loaders).forEach(_ -> threads.add(Thread.startVirtualThread(new FutureTask<>(load))));
        }
        return threads;
    }

    private static Object pass(Object monitor) {
        synchronized (monitor) {
            return monitor;
        }
    }

    private static Thread blocked(Thread.Builder builder, Callable<?> job) {
        Thread thread = builder.start(new FutureTask<>(job));
        await(() -> thread.getState() == Thread.State.BLOCKED);
        return thread;
    }

    private static void await(BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            LockSupport.parkNanos(5_000_000);
        }
    }
}
