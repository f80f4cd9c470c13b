package io.leasehold.structures.internal.client.arena;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.OutOfBoundsException;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.client.arena.Libc.Call;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;

/// Serves the page faults of native code, on a thread of its own.
///
/// A load or store cannot throw. If its page cannot be had, this thread therefore tells the program and then halts the process, as the
/// kernel does with SIGBUS when a mapped file fails.
public final class FaultHandler implements AutoCloseable {
    /// What a shell reports for SIGBUS.
    private static final int EXIT_STATUS = 135;
    private static final System.Logger LOG = System.getLogger(FaultHandler.class.getName());
    private static final long UFFDIO_WAKE = 0x8010_aa02L;
    // The layouts of struct uffd_msg and struct pollfd.
    private static final int MESSAGE_BYTES = 32;
    private static final int FLAGS_OFFSET = 8;
    private static final int ADDRESS_OFFSET = 16;
    private static final long FLAG_WRITE = 1;
    private static final int POLL_BYTES = 8;
    private static final int EVENTS_OFFSET = 4;
    private static final short POLLIN = 1;
    /// A fault may be read after its thread has gone on and freed the page, so only one that keeps coming back is a wild access.
    private static final int STRAY_REPEATS_MAX = 16;
    /// Faults come in bursts, so the thread polls and yields for some 100 µs before it blocks. That saves one of a fault's two wake-ups.
    private static final int IDLE_READS_MAX = 128;

    private final Libc libc = new Libc();
    private final MemorySegment range = Arena.ofAuto().allocate(JAVA_LONG, 2);
    private final MappedFrames frames;
    private final PagedMemory memory;
    private final Consumer<? super Throwable> onFailure;
    private final long stopSignal;
    private final CountDownLatch stopped = new CountDownLatch(1);
    private volatile boolean isClosed;
    private int strayPage = -1;
    private int strayRepeats;

    private FaultHandler(MappedFrames frames, PagedMemory memory, Consumer<? super Throwable> onFailure) {
        this.frames = frames;
        this.memory = memory;
        this.onFailure = onFailure;
        stopSignal = Libc.require(libc.call(Call.EVENTFD, 0, MappedFrames.O_CLOEXEC, 0), "eventfd");
    }

    public static FaultHandler start(MappedFrames frames, PagedMemory memory, Consumer<? super Throwable> onFailure) {
        FaultHandler handler = new FaultHandler(frames, memory, onFailure);
        Threads.daemon("leasehold-arena-faults").start(handler::run);
        return handler;
    }

    private void run() {
        try {
            serve();
            stopped.countDown();
        } catch (RuntimeException | Error e) {
            // The program may close the arena in its callback or in a shutdown hook.
            stopped.countDown();
            try {
                onFailure.accept(e);
                LOG.log(System.Logger.Level.ERROR, "native code waits for a page that the arena cannot provide; halting", e);
            } finally {
                // Runtime.halt ends in C's exit, which waits for ever if the suspended thread holds the lock of a stream.
                libc.call(Call.EXIT_GROUP, EXIT_STATUS, 0, 0);
            }
        }
    }

    @SuppressWarnings("ThreadPriorityCheck") // The yield only shares the core while it polls.
    private void serve() {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment message = arena.allocate(MESSAGE_BYTES, Long.BYTES);
            MemorySegment polled = arena.allocate(2L * POLL_BYTES, Long.BYTES);
            polled.set(JAVA_INT, 0, (int) frames.descriptor());
            polled.set(JAVA_SHORT, EVENTS_OFFSET, POLLIN);
            polled.set(JAVA_INT, POLL_BYTES, (int) stopSignal);
            polled.set(JAVA_SHORT, POLL_BYTES + EVENTS_OFFSET, POLLIN);
            int idleReads = 0;
            while (!isClosed) {
                long result = libc.call(Call.READ, frames.descriptor(), message.address(), MESSAGE_BYTES);
                if (result == MESSAGE_BYTES) {
                    serve(message.get(JAVA_LONG, ADDRESS_OFFSET), (message.get(JAVA_LONG, FLAGS_OFFSET) & FLAG_WRITE) != 0);
                    idleReads = 0;
                } else if (result == -Libc.EAGAIN && idleReads++ < IDLE_READS_MAX) {
                    Thread.yield();
                    continue;
                } else if (result == -Libc.EAGAIN) {
                    result = libc.call(Call.PPOLL, polled.address(), 2, 0);
                }
                if (result != -Libc.EINTR) {
                    Libc.require(result, "waiting for a page fault");
                }
            }
        }
    }

    private void serve(long pointer, boolean isWrite) {
        int page = Pages.of(pointer - frames.base());
        PagedMemory.Fault fault = memory.fault(page, isWrite);
        if (fault == PagedMemory.Fault.UNALLOCATED) {
            strayRepeats = page == strayPage ? strayRepeats + 1 : 0;
            strayPage = page;
            if (strayRepeats == STRAY_REPEATS_MAX) {
                throw OutOfBoundsException.of("native code touched the page at address " + Pages.bytes(page)
                        + ", which has no allocated block of the arena", null);
            }
        } else if (page == strayPage) {
            strayRepeats = 0;
        }
        if (fault != PagedMemory.Fault.WOKEN) {
            range.setAtIndex(JAVA_LONG, 0, frames.base() + Pages.bytes(page));
            range.setAtIndex(JAVA_LONG, 1, Pages.BYTES);
            Libc.require(libc.call(Call.IOCTL, frames.descriptor(), UFFDIO_WAKE, range.address()), "UFFDIO_WAKE");
        }
    }

    /// Returns when no fault is being served. The mapping must still be there.
    @Override
    public synchronized void close() {
        if (!isClosed) {
            isClosed = true;
            Libc own = new Libc();
            try (Arena arena = Arena.ofConfined()) {
                own.call(Call.WRITE, stopSignal, arena.allocateFrom(JAVA_LONG, 1).address(), Long.BYTES);
            }
            Uninterruptibles.awaitUninterruptibly(stopped);
            own.call(Call.CLOSE, stopSignal, 0, 0);
        }
    }
}
