package io.leasehold.benchmarks.workload;

import io.leasehold.lease.AccessRight;
import io.leasehold.lease.Batch;
import io.leasehold.lease.Lease;
import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.LeaseRequest;
import io.leasehold.lease.RemoteAddress;
import io.leasehold.lease.Session;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Makes the accesses of the hash table with which Patronus measures its throughput, on bare leases. Not thread-safe.
///
/// A *tenant* leases the directory, the four subtables and the whole pool of blocks, makes eight operations, and gives the leases back. No
/// lease expires, no subtable splits, and the pool is a ring that nobody reclaims. The tenants take their steps together, as coroutines do.
public final class TenantTable implements Runnable {
    private static final int TENANTS = 32;
    private static final int OPERATIONS_PER_TENANT = 8;
    /// What one run does.
    public static final int OPERATIONS = TENANTS * OPERATIONS_PER_TENANT;

    private static final int DIRECTORY_BYTES = 64;
    private static final int SUBTABLES = 4;
    private static final int GROUPS = 16;
    private static final int BUCKET_BYTES = 128;
    private static final int GROUP_BYTES = 3 * BUCKET_BYTES;
    private static final int SUBTABLE_BYTES = GROUPS * GROUP_BYTES;
    private static final int KEYS = SUBTABLES * GROUPS * (BUCKET_BYTES / Long.BYTES - 1);
    private static final int BLOCK_BYTES = 4096;
    /// So many that hardly any key still has a block when the ring comes round to it.
    private static final int BLOCKS = 1 << 14;
    private static final int POOL_AT = DIRECTORY_BYTES + SUBTABLES * SUBTABLE_BYTES;
    /// A writer has a further lease on the blocks that it is going to write.
    private static final int WRITTEN_BLOCKS = OPERATIONS_PER_TENANT / 2;
    private static final Duration TERM = Duration.ofSeconds(30);

    private final Session session;
    private final RemoteAddress table;
    private final @Nullable Lease unprotected;
    private final RandomGenerator random;
    private final List<Tenant> tenants;
    private final MemorySegment block = MemorySegment.ofArray(new long[BLOCK_BYTES / Long.BYTES]);
    private final boolean writes;
    private int nextBlock = KEYS;

    /// Creates and fills the table.
    ///
    /// @param writes whether every second operation is an update
    public TenantTable(Session session, boolean isProtected, boolean writes, RandomGenerator random) {
        this.session = session;
        this.writes = writes;
        this.random = random;
        long bytes = POOL_AT + (long) BLOCKS * BLOCK_BYTES;
        table = session.allocate(bytes);
        try (Lease all = session.acquireWrite(table, bytes, TERM)) {
            for (int key = 0; key < KEYS; key++) {
                all.write(blockAt(key), blockOf(key));
                all.compareAndSwap(groupAt(key, 0) + slotIn(key), 0, blockAt(key));
            }
        }
        unprotected = isProtected ? null : session.unprotected();
        tenants = Stream.generate(Tenant::new).limit(TENANTS).toList();
    }

    private static long blockAt(int number) {
        return POOL_AT + (long) number * BLOCK_BYTES;
    }

    private MemorySegment blockOf(int key) {
        block.set(ValueLayout.JAVA_LONG, 0, key);
        return block;
    }

    private static long groupAt(int key, int choice) {
        return DIRECTORY_BYTES + (long) (key % SUBTABLES) * SUBTABLE_BYTES + (long) ((key / SUBTABLES + choice) % GROUPS) * GROUP_BYTES;
    }

    private static long slotIn(int key) {
        return (long) (1 + key / (SUBTABLES * GROUPS)) * Long.BYTES;
    }

    @Override
    public void run() {
        List<LeaseRequest> requests = new ArrayList<>();
        tenants.forEach(tenant -> tenant.begin(requests));
        List<Lease> leases = requests.isEmpty() ? List.of() : session.acquireAll(requests);
        int each = leases.size() / TENANTS;
        IntStream.range(0, TENANTS).forEach(i -> tenants.get(i).leases = leases.subList(i * each, (i + 1) * each));
        step(Tenant::readDirectory);
        for (int operation = 0; operation < OPERATIONS_PER_TENANT; operation++) {
            boolean isUpdate = writes && operation % 2 == 1;
            step(tenant -> tenant.readBuckets(isUpdate));
            step(Tenant::readBlock);
            if (isUpdate) {
                step(Tenant::swapSlot);
            }
        }
        leases.forEach(Lease::relinquishLater);
    }

    private void step(Consumer<Tenant> next) {
        for (Tenant tenant : tenants) {
            next.accept(tenant);
            tenant.batch.post();
        }
        tenants.forEach(tenant -> tenant.batch.await());
    }

    private final class Tenant {
        final Batch batch = session.batch();
        /// On the directory, each subtable, the pool, and its own blocks.
        List<Lease> leases = List.of();
        private int ownBlock;
        private int key;
        private long found;

        void begin(List<LeaseRequest> requests) {
            ownBlock = nextBlock;
            nextBlock = writes ? (nextBlock + WRITTEN_BLOCKS) % BLOCKS : nextBlock;
            if (unprotected == null) {
                requests.add(request(0, DIRECTORY_BYTES));
                IntStream.range(0, SUBTABLES).forEach(subtable -> requests.add(request(groupAt(subtable, 0), SUBTABLE_BYTES)));
                requests.add(request(POOL_AT, (long) BLOCKS * BLOCK_BYTES));
                if (writes) {
                    requests.add(request(blockAt(ownBlock), (long) WRITTEN_BLOCKS * BLOCK_BYTES));
                }
            }
        }

        private LeaseRequest request(long offset, long lengthBytes) {
            return LeaseRequest.of(table.plus(offset), lengthBytes, Set.of(AccessRight.values()), LeaseMode.UNCHECKED, TERM);
        }

        private Lease lease(int number) {
            return unprotected != null ? unprotected : leases.get(number);
        }

        private long in(Lease lease, long offset) {
            return table.offset() + offset - lease.address().offset();
        }

        private void read(Lease lease, long offset, int lengthBytes) {
            batch.read(lease, in(lease, offset), lengthBytes);
        }

        void readDirectory() {
            batch.reset();
            read(lease(0), 0, DIRECTORY_BYTES);
        }

        void readBuckets(boolean isUpdate) {
            key = random.nextInt(KEYS);
            batch.reset();
            read(lease(1 + key % SUBTABLES), groupAt(key, 0), 2 * BUCKET_BYTES);
            read(lease(1 + key % SUBTABLES), groupAt(key, 1), 2 * BUCKET_BYTES);
            if (isUpdate) {
                Lease own = lease(SUBTABLES + 2);
                batch.write(own, in(own, blockAt(ownBlock)), blockOf(key));
            }
        }

        void readBlock() {
            found = batch.data(0).get(ValueLayout.JAVA_LONG, slotIn(key));
            batch.reset();
            read(lease(SUBTABLES + 1), found, BLOCK_BYTES);
        }

        /// An update that loses to another tenant's counts as overwritten at once.
        void swapSlot() {
            Lease subtable = lease(1 + key % SUBTABLES);
            batch.reset();
            batch.compareAndSwap(subtable, in(subtable, groupAt(key, 0) + slotIn(key)), found, blockAt(ownBlock++));
        }
    }
}
