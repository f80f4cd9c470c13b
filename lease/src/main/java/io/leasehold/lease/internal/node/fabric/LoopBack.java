package io.leasehold.lease.internal.node.fabric;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.lease.internal.time.SystemClock;
import io.leasehold.rdma.AccessFlag;
import io.leasehold.rdma.CompletionQueue;
import io.leasehold.rdma.MemoryRegion;
import io.leasehold.rdma.PostStatus;
import io.leasehold.rdma.ProtectionDomain;
import io.leasehold.rdma.QueuePair;
import io.leasehold.rdma.QueuePairOptions;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.rdma.RdmaException;
import io.leasehold.rdma.SendBatch;
import io.leasehold.rdma.WorkCompletion;
import java.lang.System.Logger.Level;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.EnumSet;
import java.util.List;

/// The node's device connected to itself: the way on which the node changes lease words.
///
/// Clients compare-and-swap their words through the device, and on real hardware the device's atomics and the processor's know
/// nothing of each other; so the processor never writes such a word. The protection domain is one of its own: the keys that open
/// the words here are of no use to a client's queue pair. For one thread.
public final class LoopBack implements Swapper, AutoCloseable {
    private static final int DOORBELL_MAX = 256;
    private static final int FUTILE_TRIES_MAX = 4;
    /// A node that starts on a busy machine can wait, whereas a reconnection holds up the control thread and is tried again.
    private static final Duration START_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(1);

    private static final System.Logger LOG = System.getLogger(LoopBack.class.getName());

    // What is to be closed, the last first.
    private final ArrayDeque<Runnable> opened = new ArrayDeque<>();
    private final ProtectionDomain domain;
    private final CompletionQueue completions;
    private final CompletionWait wait;
    private final WorkCompletion completion = new WorkCompletion();
    private final Arena arena = Arena.ofShared();
    private final MemoryRegion answers;
    private final QueuePairOptions options;
    private QueuePair near;
    private QueuePair far;
    private SendBatch batch;
    private long doorbells;

    /// @param device a device that listens
    LoopBack(RdmaDevice device) {
        opened.push(arena::close);
        try {
            domain = device.allocateProtectionDomain();
            opened.push(domain::close);
            completions = device.createCompletionQueue(2 * DOORBELL_MAX);
            opened.push(completions::close);
            wait = new CompletionWait(completions, SystemClock.NANOS);
            answers = domain.register(arena.allocate(DOORBELL_MAX * Long.BYTES, Long.BYTES), EnumSet.of(AccessFlag.LOCAL_WRITE));
            opened.push(answers::close);
            options = QueuePairOptions.of(completions, completions).withDepth(DOORBELL_MAX, 1).withMaxInlineBytes(0);
            near = domain.createQueuePair(options);
            opened.push(() -> near.close());
            far = domain.createQueuePair(options);
            opened.push(() -> far.close());
            batch = near.newSendBatch();
            connect(START_TIMEOUT);
        } catch (RuntimeException | Error e) {
            close();
            throw e;
        }
    }

    /// The domain in which lease words are registered for swapping.
    ProtectionDomain domain() {
        return domain;
    }

    private void connect(Duration timeout) {
        near.toInit();
        far.toInit();
        near.toReadyToReceive(far.address());
        far.toReadyToReceive(near.address());
        near.toReadyToSend(timeout);
        far.toReadyToSend(timeout);
    }

    /// Carries out all swaps and waits for what they observed.
    ///
    /// @throws IllegalStateException if the device does not carry them out, however often they are tried
    @Override
    public void swap(List<WordSwap> swaps) {
        for (int from = 0; from < swaps.size(); from += DOORBELL_MAX) {
            List<WordSwap> doorbell =
                    swaps.size() <= DOORBELL_MAX ? swaps : swaps.subList(from, Math.min(swaps.size(), from + DOORBELL_MAX));
            int done = post(doorbell);
            int futile = 0;
            while (done < doorbell.size()) {
                if (futile == FUTILE_TRIES_MAX) {
                    throw new IllegalStateException("the device carried out no compare-and-swap on its own memory in "
                            + FUTILE_TRIES_MAX + " tries; the node cannot go on");
                }
                int more = reconnect() ? post(doorbell.subList(done, doorbell.size())) : 0;
                done += more;
                futile = more == 0 ? futile + 1 : 0;
            }
        }
    }

    /// Swaps a word of the node's memory for a client, and returns the word before.
    public long compareAndSwap(MemorySegment word, long expected, long desired) {
        try (MemoryRegion region = register(word)) {
            return compareAndSwap(region, 0, expected, desired);
        }
    }

    /// Adds to a word of the node's memory for a client, and returns the word before.
    public long fetchAndAdd(MemorySegment word, long addend) {
        try (MemoryRegion region = register(word)) {
            return fetchAndAdd(region, 0, addend);
        }
    }

    /// Registers memory for these atomics. The caller closes it.
    MemoryRegion register(MemorySegment words) {
        return domain.register(words, EnumSet.of(AccessFlag.LOCAL_WRITE, AccessFlag.REMOTE_ATOMIC));
    }

    long compareAndSwap(MemoryRegion region, long offset, long expected, long desired) {
        long bell = ++doorbells << Integer.SIZE;
        batch.compareAndSwap(bell, answers, 0, region.address() + offset, region.remoteKey(), expected, desired);
        return atomic(bell);
    }

    long fetchAndAdd(MemoryRegion region, long offset, long addend) {
        long bell = ++doorbells << Integer.SIZE;
        batch.fetchAndAdd(bell, answers, 0, region.address() + offset, region.remoteKey(), addend);
        return atomic(bell);
    }

    /// Unlike the swap of a lease word, it cannot be repeated.
    private long atomic(long bell) {
        if (batch.post() == PostStatus.POSTED && awaitLast(bell, 0) == 1) {
            return answers.memory().get(JAVA_LONG, 0);
        }
        reconnect();
        throw OutcomeUnknownException.of("the node's device did not complete the atomic", null);
    }

    /// @return how many were carried out, from the first on; the one after them is in doubt
    private int post(List<WordSwap> swaps) {
        long bell = ++doorbells << Integer.SIZE;
        int last = swaps.size() - 1;
        for (int i = 0; i <= last; i++) {
            WordSwap swap = swaps.get(i);
            batch.compareAndSwap(bell | i, answers, (long) i * Long.BYTES, swap.row().address(swap.word()), swap.row().remoteKey(),
                    swap.expected(), swap.desired());
            if (i < last) {
                batch.unsignalled();
            }
        }
        int done = batch.post() == PostStatus.POSTED ? awaitLast(bell, last) : 0;
        for (int i = 0; i < done; i++) {
            swaps.get(i).observed(answers.memory().getAtIndex(JAVA_LONG, i));
        }
        return done;
    }

    private int awaitLast(long bell, int last) {
        int done = last + 1;
        wait.restart();
        while (wait.next(completion)) {
            int position = (int) (completion.id() - bell);
            if ((completion.id() & -1L << Integer.SIZE) == bell) {
                if (!completion.succeeded()) {
                    done = Math.min(done, position);
                }
                if (position == last) {
                    return done;
                }
            }
        }
        return 0;
    }

    /// Starts over with new queue pairs; one that has failed cannot be trusted to come back on every device.
    private boolean reconnect() {
        near.close();
        far.close();
        near = domain.createQueuePair(options);
        far = domain.createQueuePair(options);
        batch = near.newSendBatch();
        try {
            connect(CONNECT_TIMEOUT);
            return true;
        } catch (RdmaException e) {
            LOG.log(Level.WARNING, "the node's device could not be connected to itself; it is tried again", e);
            return false;
        }
    }

    @Override
    public void close() {
        while (!opened.isEmpty()) {
            opened.pop().run();
        }
    }
}
