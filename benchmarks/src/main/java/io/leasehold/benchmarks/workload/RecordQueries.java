package io.leasehold.benchmarks.workload;

import io.leasehold.examples.faas.Access;
import io.leasehold.examples.faas.Range;
import io.leasehold.lease.Lease;
import io.leasehold.lease.LeaseRequest;
import io.leasehold.lease.RemoteAddress;
import io.leasehold.lease.Session;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.random.RandomGenerator;

/// Patronus's queries over records. A query leases a table of 16 MiB, reads 64 records of 64 B at random places one after the other, sums
/// their ages, and relinquishes the lease. Not thread-safe.
public final class RecordQueries implements Runnable {
    private static final int RECORD_BYTES = 64;
    private static final int RECORDS = (16 << 20) / RECORD_BYTES;
    private static final int READS = 64;
    private static final long AGE_AT = Long.BYTES;
    private static final Duration TERM = Duration.ofSeconds(10);

    private final Access access;
    private final RandomGenerator random;
    private final LeaseRequest table;
    private final MemorySegment record = Arena.ofAuto().allocate(RECORD_BYTES, Long.BYTES);

    /// Fills a table in the session's memory.
    public RecordQueries(Session session, Access access, RandomGenerator random) {
        this.access = access;
        this.random = random;
        MemorySegment records = Arena.ofAuto().allocate((long) RECORDS * RECORD_BYTES, Long.BYTES);
        for (int id = 0; id < RECORDS; id++) {
            records.set(ValueLayout.JAVA_LONG, (long) id * RECORD_BYTES, id);
            records.set(ValueLayout.JAVA_INT, (long) id * RECORD_BYTES + AGE_AT, ageOf(id));
        }
        RemoteAddress address = session.allocate(records.byteSize());
        try (Lease lease = session.acquireWrite(address, records.byteSize(), TERM)) {
            lease.write(0, records);
        }
        table = LeaseRequest.read(address, records.byteSize(), TERM);
    }

    private static int ageOf(int id) {
        return 1 + id % 80;
    }

    /// Runs one query, and checks its sum.
    @Override
    public void run() {
        long sum = 0;
        long expected = 0;
        try (Range range = access.open(table)) {
            for (int i = 0; i < READS; i++) {
                int id = random.nextInt(RECORDS);
                range.read((long) id * RECORD_BYTES, record);
                sum += record.get(ValueLayout.JAVA_INT, AGE_AT);
                expected += ageOf(id);
            }
        }
        if (sum != expected) {
            throw new IllegalStateException("a query summed " + sum + " instead of " + expected);
        }
    }
}
