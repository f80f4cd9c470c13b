package io.leasehold.examples.payroll;

import io.leasehold.examples.faas.Access;
import io.leasehold.examples.faas.Range;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.LeaseRequest;
import io.leasehold.lease.RemoteAddress;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/// The areas as one function sees them. Each operation opens only the bytes that it touches, with the one right that it needs.
///
/// @param addresses of all areas; an address gives no rights
record Workspace(Map<Area, RemoteAddress> addresses, Access access) {
    private static final Duration TERM = Duration.ofSeconds(10);

    byte[] read(Area area) {
        byte[] bytes = new byte[area.bytes()];
        try (Range range = open(area, 0, bytes.length, AccessRight.READ)) {
            range.read(0, MemorySegment.ofArray(bytes));
        }
        return bytes;
    }

    void write(Area area, int offset, byte[] bytes) {
        try (Range range = open(area, offset, bytes.length, AccessRight.WRITE)) {
            range.write(0, MemorySegment.ofArray(bytes));
        }
    }

    /// Adds one to the first word of the area, and returns what it was.
    long increment(Area area) {
        try (Range range = open(area, 0, Long.BYTES, AccessRight.ATOMIC)) {
            return range.fetchAndAdd(0, 1);
        }
    }

    private Range open(Area area, int offset, int length, AccessRight right) {
        return access.open(LeaseRequest.of(Objects.requireNonNull(addresses.get(area)).plus(offset), length, Set.of(right),
                right == AccessRight.WRITE ? LeaseMode.EXCLUSIVE : LeaseMode.SHARED, TERM));
    }
}
