package io.leasehold.replication.raft;

import io.leasehold.replication.objects.ObjectHost;
import io.leasehold.replication.state.Tables;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.IntToLongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/// What the groups of a node take from it.
///
/// @param clock in nanoseconds, for authorities
/// @param wallClock for the time of the log
/// @param room how much more the replicas of a group may store
/// @param authorityMillis how long the next authority is to last
/// @param onFailure stops the node, because a replica cannot go on
public record Surroundings(Tables tables, ObjectHost objects, LongSupplier clock, InstantSource wallClock, RandomGenerator random,
        IntToLongFunction room, Timeouts timeouts, IntSupplier authorityMillis, Supplier<Condition> condition,
        Activity activity, Consumer<Throwable> onFailure) {
    long wallMicros() {
        return ChronoUnit.MICROS.between(Instant.EPOCH, wallClock.instant());
    }
}
