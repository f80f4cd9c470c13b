package io.leasehold.examples.faas;

import io.leasehold.lease.Lease;
import io.leasehold.lease.LeaseRequest;
import io.leasehold.lease.TwoSidedAccess;
import java.lang.foreign.MemorySegment;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Memory that a function has opened through an [Access]. The operations are those of a [Lease].
public final class Range implements AutoCloseable {
    private final Lease lease;
    private final @Nullable TwoSidedAccess calls;
    private final long start;
    private final long lengthBytes;
    private final Consumer<Lease> release;

    private Range(Lease lease, @Nullable TwoSidedAccess calls, long start, long lengthBytes, Consumer<Lease> release) {
        this.lease = lease;
        this.calls = calls;
        this.start = start;
        this.lengthBytes = lengthBytes;
        this.release = release;
    }

    static Range of(Lease lease) {
        return of(lease, Lease::close);
    }

    static Range of(Lease lease, Consumer<Lease> release) {
        return new Range(lease, null, 0, lease.lengthBytes(), release);
    }

    static Range byCalls(Lease lease) {
        return new Range(lease, lease.twoSided(), 0, lease.lengthBytes(), Lease::close);
    }

    static Range within(Lease all, LeaseRequest request) {
        return new Range(all, null, request.address().offset() - all.address().offset(), request.lengthBytes(), _ -> { });
    }

    public long lengthBytes() {
        return lengthBytes;
    }

    public void read(long offset, MemorySegment into) {
        if (calls == null) {
            lease.read(start + offset, into);
        } else {
            calls.read(start + offset, into);
        }
    }

    public void write(long offset, MemorySegment from) {
        if (calls == null) {
            lease.write(start + offset, from);
        } else {
            calls.write(start + offset, from);
        }
    }

    public long fetchAndAdd(long offset, long addend) {
        return calls == null ? lease.fetchAndAdd(start + offset, addend) : calls.fetchAndAdd(start + offset, addend);
    }

    @Override
    public void close() {
        release.accept(lease);
    }
}
