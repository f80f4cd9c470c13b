package io.leasehold.structures;

import io.leasehold.structures.internal.format.queue.SegmentLayout;
import java.time.Duration;
import java.util.Objects;

/// How a queue is made and used; every value is checked when it is set, with a message that names it.
///
/// Capacity, slots, delivery and visibility are stored with the queue; [QueueBuilder] says which of them an opener can change.
/// Protection and timeout are each session's own.
///
/// @param protection how closely leases follow what the queue does
/// @param capacity most elements that may wait, or [#UNBOUNDED]
/// @param slotsPerSegment elements to a segment, 2 to 32,768: a segment is 64 bytes and 16 for each
/// @param delivery what happens to an element whose consumer dies
/// @param visibility with `ACKNOWLEDGED`, how long a consumer may say nothing about an element that it has received before that is
///     handed to another. Longer than the sessions' term, and than any pause that a living consumer may make
/// @param timeout how long an operation goes on against leases that end and connections that break before it fails
public record QueueOptions(Protection protection, int capacity, int slotsPerSegment, DeliveryMode delivery, Duration visibility,
        Duration timeout) {
    /// A capacity that is no bound.
    public static final int UNBOUNDED = Integer.MAX_VALUE;

    /// Checks the ranges.
    public QueueOptions {
        Objects.requireNonNull(protection, "protection");
        Objects.requireNonNull(delivery, "delivery");
        if (capacity < 1) {
            throw new IllegalArgumentException("capacity " + capacity + " is less than 1");
        }
        if (slotsPerSegment < 2 || slotsPerSegment > SegmentLayout.SLOTS_MAX) {
            throw new IllegalArgumentException("slotsPerSegment " + slotsPerSegment + " is outside 2 to " + SegmentLayout.SLOTS_MAX);
        }
        if (visibility.compareTo(Duration.ofMillis(1)) < 0 || visibility.compareTo(Duration.ofDays(1)) > 0) {
            throw new IllegalArgumentException("visibility " + visibility + " is outside 1 ms to 1 day");
        }
        if (timeout.compareTo(Duration.ofMillis(1)) < 0 || timeout.compareTo(Duration.ofHours(1)) > 0) {
            throw new IllegalArgumentException("timeout " + timeout + " is outside 1 ms to 1 h");
        }
    }

    /// An unbounded queue with 2,048 slots to a segment, [DeliveryMode#AT_MOST_ONCE], a visibility of 60 s and a timeout
    /// of 30 s.
    public static QueueOptions unbounded() {
        return new QueueOptions(Protection.STRUCTURE, UNBOUNDED, 2048, DeliveryMode.AT_MOST_ONCE, Duration.ofSeconds(60),
                Duration.ofSeconds(30));
    }

    /// As [#unbounded()], but at most `capacity` elements wait at any time.
    public static QueueOptions bounded(int capacity) {
        return unbounded().withCapacity(capacity);
    }

    /// The same with another protection.
    public QueueOptions withProtection(Protection newProtection) {
        return new QueueOptions(newProtection, capacity, slotsPerSegment, delivery, visibility, timeout);
    }

    /// The same with another capacity.
    public QueueOptions withCapacity(int newCapacity) {
        return new QueueOptions(protection, newCapacity, slotsPerSegment, delivery, visibility, timeout);
    }

    /// The same with another number of slots to a segment.
    public QueueOptions withSlotsPerSegment(int slots) {
        return new QueueOptions(protection, capacity, slots, delivery, visibility, timeout);
    }

    /// The same, but an element that was received comes back unless it is acknowledged, renewed or released within
    /// `newVisibility`.
    public QueueOptions acknowledged(Duration newVisibility) {
        return new QueueOptions(protection, capacity, slotsPerSegment, DeliveryMode.ACKNOWLEDGED, newVisibility,
                timeout);
    }

    /// The same with another visibility.
    public QueueOptions withVisibility(Duration newVisibility) {
        return new QueueOptions(protection, capacity, slotsPerSegment, delivery, newVisibility, timeout);
    }

    /// The same with another timeout.
    public QueueOptions withTimeout(Duration newTimeout) {
        return new QueueOptions(protection, capacity, slotsPerSegment, delivery, visibility, newTimeout);
    }
}
