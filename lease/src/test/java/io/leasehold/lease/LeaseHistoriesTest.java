package io.leasehold.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.internal.client.data.WorkChain.Kind;
import io.leasehold.lease.internal.protocol.WordBits;
import io.leasehold.testkit.RunSeed;
import io.leasehold.testkit.history.History;
import io.leasehold.testkit.history.Linearizability;
import io.leasehold.testkit.history.Operation;
import io.leasehold.testkit.history.Specification;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// What several holders see of leases on one cell, and of one lease word, is linearizable.
final class LeaseHistoriesTest {
    private static final long NONE = Operation.NONE;
    private static final int CLIENTS = 4;
    /// Leases that a session may have: one that has ended by the holder's clock still lives at the node for a moment.
    private static final int WORDS = 4;
    private static final int BYTES = 64;
    private static final Duration TERM = Duration.ofMillis(2);
    private static final Duration PATIENCE = Duration.ofSeconds(20);
    private static final long SEED = RunSeed.value();

    private final MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(1 << 20).withLimits(CLIENTS, CLIENTS * WORDS, WORDS));
    private final List<Session> sessions = new ArrayList<>();
    private final History history = new History();

    @AfterEach
    void close() {
        sessions.forEach(Session::close);
        node.close();
    }

    private Session connect() {
        Session session = Session.connect(node.address(), SessionOptions.defaults());
        sessions.add(session);
        return session;
    }

    private interface Work {
        void run(int client, History.Log log, Random random);
    }

    /// Runs it in as many threads as there are clients; none may fail.
    private void inThreads(Work work) throws InterruptedException {
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < CLIENTS; i++) {
            int client = i;
            History.Log log = history.log(client);
            threads.add(Thread.ofPlatform().start(() -> {
                try {
                    work.run(client, log, new Random(SEED + client));
                } catch (Throwable e) {
                    failure.compareAndSet(null, e);
                }
            }));
        }
        for (Thread thread : threads) {
            thread.join();
        }
        assertThat(failure.get()).as("seed %d", SEED).isNull();
    }

    private <S> void check(String object, Specification<S> specification) {
        try {
            Linearizability.check(history.operations().stream().filter(operation -> operation.object().equals(object)).toList(),
                    specification);
        } catch (AssertionError e) {
            throw new AssertionError("seed " + SEED + ": " + e.getMessage(), e);
        }
    }

    /// Clients read the cell under shared leases, and add to it under exclusive ones by reading and writing, which only the lease
    /// makes one step. Half of the leases are relinquished, the others expire.
    private void share(int steps) throws InterruptedException {
        List<Session> open = new ArrayList<>();
        for (int i = 0; i < CLIENTS; i++) {
            open.add(connect());
        }
        RemoteAddress cell = open.getFirst().openOrCreate("cell", BYTES).address();
        inThreads((client, log, random) -> {
            Session session = open.get(client);
            session.openOrCreate("cell", BYTES);
            for (int i = 0; i < steps; i++) {
                boolean writes = random.nextBoolean();
                LeaseRequest request = writes ? LeaseRequest.of(cell, BYTES, Set.of(AccessRight.values()), LeaseMode.EXCLUSIVE, TERM)
                        : LeaseRequest.read(cell, BYTES, TERM);
                long asked = log.now();
                Lease lease = acquire(session, request, log, writes, asked);
                touch(lease, log, writes);
                end(lease, log, writes, random.nextBoolean(), asked);
            }
        });
    }

    private static Lease acquire(Session session, LeaseRequest request, History.Log log, boolean writes, long asked) {
        Lease lease = session.acquire(request.withPatience(PATIENCE));
        log.returned(Operation.Kind.ACQUIRE, "lease", writes ? 1 : 0, NONE, 1, asked);
        return lease;
    }

    private static void touch(Lease lease, History.Log log, boolean writes) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment word = arena.allocate(ValueLayout.JAVA_LONG);
            long invoked = log.now();
            try {
                lease.read(0, word);
                long found = word.get(ValueLayout.JAVA_LONG, 0);
                if (writes) {
                    word.set(ValueLayout.JAVA_LONG, 0, found + 1);
                    lease.write(0, word);
                }
                log.returned(writes ? Operation.Kind.FETCH_AND_ADD : Operation.Kind.GET, "cell", 1, NONE, found, invoked);
            } catch (OutcomeUnknownException e) {
                log.pending(Operation.Kind.FETCH_AND_ADD, "cell", 1, NONE, invoked);
            } catch (LeaseExpiredException _) {
                // It ended too soon, and nothing was changed.
            }
        }
    }

    /// @param asked when the lease was asked for: it may have ended before this thread learned that it was granted
    private static void end(Lease lease, History.Log log, boolean isExclusive, boolean relinquishes, long asked) {
        long lastLive = asked;
        boolean isLive;
        do {
            long now = log.now();
            isLive = lease.isLive();
            lastLive = isLive ? now : lastLive;
        } while (isLive && !relinquishes);
        lease.close();
        log.returned(Operation.Kind.RELINQUISH, "lease", isExclusive ? 1 : 0, NONE, NONE, lastLive);
    }

    @Test
    void exclusiveMeansExclusive() throws InterruptedException {
        share(60);
        check("lease", Specification.LEASE);
        check("cell", Specification.WORD);
        assertThat(history.operations()).filteredOn(operation -> operation.kind() == Operation.Kind.FETCH_AND_ADD).hasSizeGreaterThan(20);
    }

    /// The histories tell: the same with writers who share. Their leases are long, since short ones may never overlap on a busy core.
    @Test
    void writersWhoShareAreFound() {
        List<Runnable> ends = new ArrayList<>();
        for (int client = 0; client < 2; client++) {
            Session session = connect();
            LeaseRequest request = LeaseRequest.of(session.openOrCreate("cell", BYTES).address(), BYTES, Set.of(AccessRight.values()),
                    LeaseMode.UNCHECKED, PATIENCE);
            History.Log log = history.log(client);
            long asked = log.now();
            Lease lease = acquire(session, request, log, true, asked);
            ends.add(() -> end(lease, log, true, true, asked));
        }
        ends.forEach(Runnable::run);
        assertThat(Linearizability.holds(history.operations(), Specification.LEASE)).isFalse();
    }

    /// A lease word as its holder sees it: the node may move it to the next era at any time, and nobody can move it back.
    ///
    /// @param initial what it held when the lease was granted
    private record WordThatExpires(Long initial) implements Specification<Long> {
        @Override
        public @Nullable Long step(Long state, Operation operation) {
            long expired = WordBits.word(WordBits.eraOf(initial) + 1, 0);
            long found = operation.result();
            if (found != state && found != expired) {
                return null;
            }
            boolean isSwapped = operation.kind() == Operation.Kind.COMPARE_AND_SWAP && found == operation.argument();
            return isSwapped ? (Long) operation.second() : (Long) found;
        }
    }

    @Test
    void ofExtensionsAndExpiryOfOneWordOneWins() throws InterruptedException {
        Session session = connect();
        RemoteAddress cell = session.openOrCreate("cell", BYTES).address();
        int extensions = 0;
        for (int round = 0; round < 40; round++) {
            String name = "word " + round;
            Lease lease = session.acquire(LeaseRequest.write(cell, BYTES, TERM.multipliedBy(5)).withPatience(PATIENCE));
            long word = liveWord(session);
            long granted = atomic(session, Kind.FETCH_AND_ADD, word, 0, 0);
            inThreads((_, log, random) -> extendUntilItEnds(session, word, granted, name, log, random));
            check(name, new WordThatExpires(granted));
            extensions += (int) history.operations().stream().filter(operation -> operation.object().equals(name)
                    && operation.kind() == Operation.Kind.COMPARE_AND_SWAP && operation.argument() == operation.result()).count();
            lease.close();
        }
        assertThat(extensions).as("extensions in all rounds").isPositive();
    }

    /// Where the word of the session's only lease is; any word, if it has ended already.
    private static long liveWord(Session session) {
        for (int i = 0; i < WORDS; i++) {
            long word = session.core().wordRemote(i);
            if (WordBits.unitsOf(atomic(session, Kind.FETCH_AND_ADD, word, 0, 0)) != 0) {
                return word;
            }
        }
        return session.core().wordRemote(0);
    }

    /// Moves the deadline by a little each time, and waits about as long: sooner or later the node is first.
    private static void extendUntilItEnds(Session session, long word, long granted, String name, History.Log log, Random random) {
        long seen = granted;
        while (WordBits.eraOf(seen) == WordBits.eraOf(granted) && WordBits.unitsOf(seen) != 0) {
            long desired = seen + 100 + random.nextInt(200);
            long invoked = log.now();
            long found = atomic(session, Kind.COMPARE_AND_SWAP, word, seen, desired);
            log.returned(Operation.Kind.COMPARE_AND_SWAP, name, seen, desired, found, invoked);
            seen = found == seen ? desired : found;
            for (long until = log.now() + random.nextInt(1_500_000); log.now() < until;) {
                Thread.onSpinWait();
            }
        }
    }

    private static long atomic(Session session, Kind kind, long word, long first, long second) {
        return session.core().operations().atomic(kind, session.core().wordRow(), word, first, second);
    }
}
