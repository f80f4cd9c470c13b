package io.leasehold.replication;

import com.google.common.base.Preconditions;
import io.leasehold.lease.LeaseException;
import io.leasehold.structures.Codec;
import io.leasehold.structures.ObjectType;
import java.io.DataInput;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Phaser;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// An object type for tests. Its accounts are hashes of all that has happened to them, so another order gives another state.
public final class Ledger implements ObjectType<long[], Ledger.Step, Long> {
    public static final int ACCOUNTS = 16;
    /// The system property that names the file to which [Verb#REPORT] writes.
    static final String REPORT_FILE = "ledger.report";
    /// How many more replicas overflow their stacks at [Verb#OVERFLOW]; for the others it is a [Verb#MIX].
    public static final AtomicInteger OVERFLOWS_LEFT = new AtomicInteger();
    public static final AtomicInteger COMPARISONS = new AtomicInteger();
    public static final Semaphore STALLED = new Semaphore(0);
    /// Whoever takes its permit keeps snapshots from loading.
    static final Semaphore RESTORING = new Semaphore(1);
    private static final Phaser PAIR = new Phaser(2);
    private static final AtomicInteger RUNNING = new AtomicInteger();
    private static final AtomicBoolean HAS_OVERLAPPED = new AtomicBoolean();

    public enum Verb {
        MIX, MOVE, MIX_ALL, THROW_HALFWAY, REFUSE, READ, REPORT, MEET, OVERFLOW, WRAPPED_ERROR, STALL, STALL_QUERY, THROW_AND_UNDO
    }

    public record Step(Verb verb, int account, int other, long id) {
        public static Step of(Verb verb, int account) {
            return new Step(verb, account, account, 1);
        }

        /// Most commute with each other, and some throw.
        public static Step random(Random random, long id) {
            Verb verb = switch (random.nextInt(20)) {
                case 0 -> Verb.MIX_ALL;
                case 1, 2, 3 -> Verb.MOVE;
                case 4, 5 -> Verb.THROW_HALFWAY;
                case 6 -> Verb.REFUSE;
                default -> Verb.MIX;
            };
            int account = random.nextInt(ACCOUNTS);
            return new Step(verb, account, verb == Verb.MIX ? account : random.nextInt(ACCOUNTS), id);
        }
    }

    /// For the service loader.
    public Ledger() {
    }

    @Override
    public String name() {
        return "ledger/1";
    }

    @Override
    public Codec<Step> operations() {
        return Codec.ofRecord(Step.class);
    }

    @Override
    public Codec<Long> results() {
        return Codec.LONG;
    }

    @Override
    public long[] create() {
        return new long[ACCOUNTS];
    }

    @Override
    public void check(long[] state, Step step) {
        Preconditions.checkArgument(step.verb != Verb.REFUSE, "refused");
    }

    @Override
    public Long apply(long[] state, Step step) {
        switch (step.verb) {
            case READ -> {
                return step.account < 0 ? digest(state) : state[step.account];
            }
            case MIX_ALL -> Arrays.setAll(state, account -> 31 * state[account] + step.id);
            case MOVE -> mix(state, step.other, state[step.account]);
            case THROW_HALFWAY, THROW_AND_UNDO -> {
                mix(state, step.other, step.id);
                throw new IllegalStateException("halfway");
            }
            case REPORT -> report(state, step.id);
            case MEET -> PAIR.arriveAndAwaitAdvance();
            case OVERFLOW -> mix(state, step.account, OVERFLOWS_LEFT.getAndDecrement() > 0 ? recurse(0) : 0);
            case WRAPPED_ERROR -> throw new IllegalStateException(new OutOfMemoryError("wrapped"));
            case STALL -> STALLED.acquireUninterruptibly();
            case STALL_QUERY -> {
                STALLED.acquireUninterruptibly();
                return 0L;
            }
            case MIX, REFUSE -> { }
        }
        return mix(state, step.account, step.id);
    }

    /// It yields between reading and writing, so that operations which wrongly run side by side lose updates.
    @SuppressWarnings("ThreadPriorityCheck") // The yield only makes a race more likely.
    private static long mix(long[] state, int account, long value) {
        if (RUNNING.incrementAndGet() > 1) {
            HAS_OVERLAPPED.set(true);
        }
        long old = state[account];
        Thread.yield();
        state[account] = 31 * old + value;
        RUNNING.decrementAndGet();
        return state[account];
    }

    private static long recurse(long depth) {
        return depth < 0 ? 0 : 1 + recurse(depth + 1);
    }

    public static long digest(long[] state) {
        return LongStream.of(state).reduce(0, (sum, account) -> 1_000_003 * sum + account);
    }

    /// Only the leader serves queries, so this is how a test sees the state of each replica.
    private static void report(long[] state, long id) {
        String file = System.getProperty(REPORT_FILE);
        try {
            if (file != null) {
                Files.writeString(Path.of(file), id + " " + Arrays.toString(state) + " overlapped " + HAS_OVERLAPPED + "\n");
            }
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    public boolean isQuery(Step step) {
        return step.verb == Verb.READ || step.verb == Verb.STALL_QUERY;
    }

    @Override
    public Optional<Runnable> prepareUndo(long[] state, Step step) {
        if (step.verb != Verb.THROW_AND_UNDO) {
            return Optional.empty();
        }
        long before = state[step.other];
        return Optional.of(() -> state[step.other] = before);
    }

    @Override
    public boolean mayRunBeside(Step query, Step change) {
        return query.account >= 0 && commute(query, change);
    }

    @Override
    public boolean commute(Step first, Step second) {
        COMPARISONS.incrementAndGet();
        return Stream.of(first, second).noneMatch(step -> step.verb == Verb.MIX_ALL || step.verb == Verb.REPORT)
                && Collections.disjoint(List.of(first.account, first.other), List.of(second.account, second.other));
    }

    @Override
    public boolean mayGrow(Step step) {
        return step.verb != Verb.MOVE;
    }

    @Override
    public long sizeBytes(long[] state) {
        return (long) Long.BYTES * state.length;
    }

    @Override
    public Snapshot snapshot(long[] state) {
        long[] copy = state.clone();
        return out -> {
            for (long account : copy) {
                out.writeLong(account);
            }
        };
    }

    @Override
    public long[] restore(DataInput in) throws IOException {
        RESTORING.acquireUninterruptibly();
        RESTORING.release();
        long[] state = create();
        for (int account = 0; account < ACCOUNTS; account++) {
            state[account] = in.readLong();
        }
        return state;
    }

    /// Applies a step as a program without Leasehold would, and returns its result or its effect.
    public Object applySerially(long[] state, Step step) {
        try {
            return step.verb == Verb.REFUSE ? LeaseException.Effect.NONE : apply(state, step);
        } catch (IllegalStateException _) {
            return LeaseException.Effect.UNKNOWN;
        }
    }
}
