package io.leasehold.benchmarks;

import io.leasehold.lease.AccessRight;
import io.leasehold.lease.Batch;
import io.leasehold.lease.Lease;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.LeaseExpiredException;
import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.LeaseRequest;
import io.leasehold.lease.RemoteAddress;
import io.leasehold.lease.Session;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/// Something that is done with leases again and again. Public for JMH.
public enum LeaseWork {
    /// READ of 64 bytes.
    READ("READ", 1),
    /// 16 READs of 64 bytes with one doorbell.
    READS_16("batch of 16 READs", 16),
    READS_64("batch of 64 READs", 64),
    /// 16 WRITEs of 64 bytes with one doorbell.
    WRITES_16("batch of 16 WRITEs", 16),
    WRITES_64("batch of 64 WRITEs", 64),
    COMPARE_AND_SWAP("CAS", 1),
    COMPARE_AND_SWAPS_16("batch of 16 CAS", 16),
    COMPARE_AND_SWAPS_64("batch of 64 CAS", 64),
    FETCH_AND_ADDS_16("batch of 16 FAA", 16),
    FETCH_AND_ADDS_64("batch of 64 FAA", 64),
    /// One-sided, by a CAS.
    EXTEND("extend", 1),
    /// A lease granted with one request, and relinquished with another.
    GRANT("grant + relinquish", 1),
    /// The same, but the release travels with the next request.
    GRANT_CARRYING("grant + relinquish, in one request", 1),
    /// 16 leases on 16 ranges granted with one doorbell, and relinquished together.
    GRANTS_16("grant + relinquish, batches of 16", 16),
    GRANTS_64("grant + relinquish, batches of 64", 64);

    /// Of each range that is leased.
    public static final int RANGE_BYTES = 4096;
    private static final int BYTES = 64;
    private static final int RANGES = 64;
    private static final Duration TERM = Duration.ofSeconds(1);
    private static final Duration LONG_TERM = Duration.ofSeconds(60);
    private static final Duration SHORTEST = Duration.ofNanos(1_000);
    private static final int EXTENSIONS_MAX = 1_000_000;

    private final String title;
    private final int count;

    LeaseWork(String title, int count) {
        this.title = title;
        this.count = count;
    }

    public String title() {
        return title;
    }

    /// How many things one step does.
    public int count() {
        return count;
    }

    /// One step of the work; its resources end with the session.
    public interface Step {
        void run();
    }

    /// Adds an operation to a batch.
    private interface Addition {
        void to(Batch batch, Lease lease, long offset);
    }

    /// A lease that is acquired anew when its longest life is over, which is shorter than some runs.
    private static final class Kept {
        private final Supplier<Lease> source;
        private Lease lease;

        Kept(Supplier<Lease> source) {
            this.source = source;
            lease = source.get();
        }

        void use(Consumer<Lease> work) {
            try {
                work.accept(lease);
            } catch (LeaseExpiredException _) {
                lease = source.get();
                work.accept(lease);
            }
        }
    }

    /// Prepares the work.
    public Step on(Session session) {
        RemoteAddress memory = session.allocate((long) RANGES * RANGE_BYTES);
        MemorySegment buffer = Arena.ofAuto().allocate(BYTES, Long.BYTES);
        return switch (this) {
            case READ -> {
                Kept kept = new Kept(() -> session.acquire(request(memory)));
                yield () -> kept.use(lease -> lease.read(0, buffer));
            }
            case COMPARE_AND_SWAP -> {
                Kept kept = new Kept(() -> session.acquire(request(memory)));
                yield () -> kept.use(lease -> lease.compareAndSwap(0, 0, 0));
            }
            case READS_16, READS_64 -> batch(session, memory, (batch, lease, offset) -> batch.read(lease, offset, BYTES));
            case WRITES_16, WRITES_64 -> batch(session, memory, (batch, lease, offset) -> batch.write(lease, offset, buffer));
            case COMPARE_AND_SWAPS_16, COMPARE_AND_SWAPS_64 ->
                batch(session, memory, (batch, lease, offset) -> batch.compareAndSwap(lease, offset, 0, 0));
            case FETCH_AND_ADDS_16, FETCH_AND_ADDS_64 ->
                batch(session, memory, (batch, lease, offset) -> batch.fetchAndAdd(lease, offset, 1));
            case EXTEND -> new Extensions(session, memory);
            case GRANT -> {
                LeaseRequest request = LeaseRequest.read(memory, RANGE_BYTES, TERM);
                yield () -> session.acquire(request).close();
            }
            case GRANT_CARRYING -> {
                LeaseRequest request = LeaseRequest.read(memory, RANGE_BYTES, TERM);
                yield () -> session.acquire(request).relinquishLater();
            }
            case GRANTS_16, GRANTS_64 -> {
                List<LeaseRequest> requests = IntStream.range(0, count)
                        .mapToObj(i -> LeaseRequest.read(memory.plus((long) i * RANGE_BYTES), RANGE_BYTES, TERM)).toList();
                // Those that are relinquished later go together with the next request, or as soon as there are 64.
                yield () -> session.acquireAll(requests).forEach(Lease::relinquishLater);
            }
        };
    }

    private Step batch(Session session, RemoteAddress memory, Addition addition) {
        Kept kept = new Kept(() -> session.acquire(request(memory)));
        Batch batch = session.batch();
        return () -> kept.use(lease -> {
            batch.reset();
            for (int i = 0; i < count; i++) {
                addition.to(batch, lease, (long) i * BYTES);
            }
            batch.execute();
        });
    }

    private static LeaseRequest request(RemoteAddress memory) {
        return LeaseRequest.of(memory, RANGE_BYTES, Set.of(AccessRight.values()), LeaseMode.EXCLUSIVE, LONG_TERM).autoExtended();
    }

    /// Extends a lease by so little that it does not reach its longest life; takes another when it does.
    private static final class Extensions implements Step {
        private final Session session;
        private final RemoteAddress memory;
        private Lease lease;
        private int made;

        Extensions(Session session, RemoteAddress memory) {
            this.session = session;
            this.memory = memory;
            lease = acquire();
        }

        private Lease acquire() {
            return session.acquire(LeaseRequest.of(memory, RANGE_BYTES, Set.of(AccessRight.READ), LeaseMode.SHARED, Duration.ofSeconds(30))
                    .withMaxLife(LONG_TERM));
        }

        @Override
        public void run() {
            if (made++ == EXTENSIONS_MAX) {
                lease.close();
                lease = acquire();
                made = 0;
            }
            try {
                lease.extend(SHORTEST);
            } catch (LeaseException e) {
                lease.close();
                lease = acquire();
                made = 0;
            }
        }
    }
}
