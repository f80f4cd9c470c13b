package io.leasehold.rdma.internal.shared;

import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.RdmaDevice;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/// Has all signs of JDK-8369019 but one: the only carrier computes. It prints whether a waiting virtual thread ran all the same.
final class ComputingProcess {
    private static final Object MONITOR = new Object();
    private static volatile boolean isOver;

    private ComputingProcess() {
    }

    static void main() throws InterruptedException {
        AtomicBoolean isHeld = new AtomicBoolean();
        AtomicBoolean hasRun = new AtomicBoolean();
        try (RdmaDevice _ = RdmaDevice.open(DeviceOptions.soft())) {
            // The JVM names no owner for the monitor of a virtual thread that is parked.
            Thread holder = Thread.startVirtualThread(() -> {
                synchronized (MONITOR) {
                    isHeld.set(true);
                    await(() -> isOver);
                }
            });
            await(isHeld::get);
            Thread.startVirtualThread(() -> {
                Thread.ofPlatform().start(() -> {
                    Thread.startVirtualThread(() -> hasRun.set(true));
                    synchronized (MONITOR) {
                        isHeld.set(false);
                    }
                });
                while (!isOver) {
                    Thread.onSpinWait();
                }
            });
            for (int check = 0; check < 2; check++) {
                await(() -> isSamplingCarriers() || hasRun.get());
                await(() -> !isSamplingCarriers());
            }
            IO.println("another carrier ran: " + hasRun);
            isOver = true;
            holder.join();
        }
    }

    private static boolean isSamplingCarriers() {
        return Thread.getAllStackTraces().values().stream().flatMap(Arrays::stream)
                .anyMatch(frame -> frame.getMethodName().equals("carriersStandStill"));
    }

    private static void await(BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            LockSupport.parkNanos(5_000_000);
        }
    }
}
