package io.leasehold.examples.payroll;

import io.leasehold.examples.faas.Access;
import io.leasehold.examples.faas.Range;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.LeaseRequest;
import io.leasehold.lease.RemoteAddress;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/// The areas as one function sees them. It opens only the bytes that an operation touches, with the one right that this needs.
///
/// @param addresses of all areas; an address gives no rights
record Workspace(Map<Area, RemoteAddress> addresses, Access access) {
    private static final Duration TERM = Duration.ofSeconds(10);

    /// What one operation touches.
    record Use(Area area, int offset, int length, AccessRight right) {
        static Use toRead(Area area) {
            return new Use(area, 0, area.bytes(), AccessRight.READ);
        }

        static Use toWrite(Area area, int offset, int length) {
            return new Use(area, offset, length, AccessRight.WRITE);
        }

        static Use toIncrement(Area area) {
            return new Use(area, 0, Long.BYTES, AccessRight.ATOMIC);
        }
    }

    /// Ranges that were opened together, at most one of each area.
    record Opened(List<Area> areas, List<Range> ranges) implements AutoCloseable {
        byte[] read(Area area) {
            byte[] bytes = new byte[area.bytes()];
            rangeOf(area).read(0, MemorySegment.ofArray(bytes));
            return bytes;
        }

        void write(Area area, byte[] bytes) {
            rangeOf(area).write(0, MemorySegment.ofArray(bytes));
        }

        /// Adds one to the first word of the area, and returns what it was.
        long increment(Area area) {
            return rangeOf(area).fetchAndAdd(0, 1);
        }

        private Range rangeOf(Area area) {
            return ranges.get(areas.indexOf(area));
        }

        @Override
        public void close() {
            ranges.forEach(Range::close);
        }
    }

    Opened open(Use... uses) {
        List<Area> areas = new ArrayList<>(uses.length);
        List<LeaseRequest> requests = new ArrayList<>(uses.length);
        for (Use use : uses) {
            areas.add(use.area);
            requests.add(LeaseRequest.of(Objects.requireNonNull(addresses.get(use.area)).plus(use.offset), use.length, Set.of(use.right),
                    use.right == AccessRight.WRITE ? LeaseMode.EXCLUSIVE : LeaseMode.SHARED, TERM));
        }
        return new Opened(areas, access.openAll(requests));
    }

    byte[] read(Area area) {
        try (Opened opened = open(Use.toRead(area))) {
            return opened.read(area);
        }
    }

    void write(Area area, int offset, byte[] bytes) {
        try (Opened opened = open(Use.toWrite(area, offset, bytes.length))) {
            opened.write(area, bytes);
        }
    }
}
