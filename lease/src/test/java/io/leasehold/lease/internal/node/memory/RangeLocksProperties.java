package io.leasehold.lease.internal.node.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.LeaseMode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import net.jqwik.api.Assume;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

/// The lock table against a list of claims in the order they were made.
final class RangeLocksProperties {
    private record Wanted(LeaseMode mode, int start, int end) {
        boolean conflictsWith(Wanted other) {
            return RangeLocks.conflict(mode, other.mode) && start < other.end && other.start < end;
        }
    }

    /// The claims of one allocation, made by two threads in turns.
    private static final class Locks {
        private final RangeClaims claims;
        private final List<LeaseIds> ids = List.of(new LeaseIds(0, 2), new LeaseIds(1, 2));
        private final Map<Claim, LeaseIds> threads = new HashMap<>();

        Locks(RandomGenerator chance) {
            claims = new RangeClaims(new TestClaim("all", LeaseMode.UNCHECKED, 0, 1 << 20), 2, chance.nextLong());
        }

        TestClaim claim(Object owner, LeaseMode mode, long start, long end) {
            TestClaim claim = new TestClaim(owner, mode, start, end);
            threads.put(claim, ids.get(Math.floorMod(owner.hashCode(), 3) / 2));
            assertThat(claims.add(claim, threads.get(claim))).isEqualTo(isHeld(claim));
            return claim;
        }

        /// Returns `null` if it has a rival.
        TestClaim upgrade(Object owner, TestClaim base, LeaseMode mode) {
            TestClaim claim = new TestClaim(owner, mode, base.start, base.end);
            threads.put(claim, threads.get(base));
            return claims.addUpgrade(claim, base, threads.get(base)) ? claim : null;
        }

        void release(TestClaim claim, Consumer<Object> held) {
            claims.remove(claim, threads.get(claim), other -> held.accept(((TestClaim) other).owner));
        }

        boolean isHeld(TestClaim claim) {
            return claims.isHeld(claim);
        }

        int size() {
            return claims.size();
        }
    }

    @Property(tries = 300)
    void claimsAreHeldAsTheListSays(@ForAll long seed, @ForAll @IntRange(min = 1, max = 200) int space) {
        Random random = new Random(seed);
        Locks locks = new Locks(random);
        Map<Integer, Wanted> model = new LinkedHashMap<>();
        Map<Integer, TestClaim> claims = new LinkedHashMap<>();
        for (int step = 0; step < 150; step++) {
            if (claims.isEmpty() || random.nextInt(5) < 3) {
                int start = random.nextInt(space);
                int end = start + 1 + random.nextInt(space);
                LeaseMode mode = LeaseMode.values()[random.nextInt(3)];
                model.put(step, new Wanted(mode, start, end));
                claims.put(step, locks.claim(step, mode, start, end));
            } else {
                List<Integer> ids = new ArrayList<>(claims.keySet());
                int id = ids.get(random.nextInt(ids.size()));
                List<Integer> waiting = ids.stream().filter(other -> other != id && !locks.isHeld(claims.get(other))).toList();
                List<Object> held = new ArrayList<>();
                locks.release(claims.remove(id), held::add);
                model.remove(id);
                assertThat(held).as("told in order").isEqualTo(
                        waiting.stream().filter(other -> locks.isHeld(claims.get(other))).toList());
            }
            claims.forEach((id, claim) -> assertThat(locks.isHeld(claim)).as("claim %d", id).isEqualTo(isHeld(id, model)));
            assertThat(locks.size()).isEqualTo(model.size());
        }
    }

    /// Every holder that does not wait for its upgrade leaves in the end, so no claim may be left waiting.
    @Property(tries = 2000)
    void upgradesExcludeOthers_andNeverDeadlock(@ForAll long seed, @ForAll @IntRange(min = 2, max = 40) int space) {
        record Made(Wanted wanted, TestClaim claim, int root, boolean isUpgrade) {
        }
        Random random = new Random(seed);
        Locks locks = new Locks(random);
        List<Made> all = new ArrayList<>();
        for (int step = 0; step < 60 || !all.isEmpty(); step++) {
            List<Made> free = all.stream().filter(one -> (locks.isHeld(one.claim) || (random.nextInt(4) == 0 && all.size() > 12))
                    && all.stream().noneMatch(other -> other.root == one.root && other.isUpgrade && !locks.isHeld(other.claim)
                            && !other.equals(one))).toList();
            assertThat(free.isEmpty()).as("all of %s wait", all).isEqualTo(all.isEmpty());
            Made chosen = free.isEmpty() ? null : free.get(random.nextInt(free.size()));
            int deed = step < 60 ? random.nextInt(5) : 4;
            if (chosen == null || deed < 2) {
                int start = random.nextInt(space);
                Wanted wanted = new Wanted(random.nextInt(4) == 0 ? LeaseMode.EXCLUSIVE : LeaseMode.SHARED, start,
                        start + 1 + random.nextInt(8));
                all.add(new Made(wanted, locks.claim(step, wanted.mode, wanted.start, wanted.end), step, false));
            } else if (deed < 4 && locks.isHeld(chosen.claim)) {
                Wanted wanted = new Wanted(deed == 2 ? LeaseMode.EXCLUSIVE : chosen.wanted.mode, chosen.wanted.start, chosen.wanted.end);
                TestClaim upgrade = locks.upgrade(step, chosen.claim, wanted.mode);
                if (upgrade != null) {
                    all.add(new Made(wanted, upgrade, chosen.root, true));
                }
            } else {
                all.remove(chosen);
                locks.release(chosen.claim, _ -> { });
            }
            List<Made> held = all.stream().filter(one -> locks.isHeld(one.claim)).toList();
            held.forEach(one -> assertThat(held).noneMatch(other -> other.root != one.root && other.wanted.conflictsWith(one.wanted)));
        }
        assertThat(locks.size()).isZero();
    }

    @Example
    void anUpgradePassesOnlyWaitersThatCameAfterItsBase() {
        Locks locks = new Locks(new SplittableRandom(1));
        TestClaim neighbour = locks.claim("neighbour", LeaseMode.EXCLUSIVE, 0, 10);
        TestClaim early = locks.claim("early", LeaseMode.SHARED, 0, 20);
        TestClaim base = locks.claim("base", LeaseMode.SHARED, 10, 20);
        TestClaim late = locks.claim("late", LeaseMode.SHARED, 0, 20);
        TestClaim upgrade = locks.upgrade("upgrade", base, LeaseMode.EXCLUSIVE);

        List<Object> held = new ArrayList<>();
        List.of(neighbour, early, upgrade, late).forEach(claim -> locks.release(claim, held::add));
        assertThat(held).containsExactly("early", "upgrade", "late");
    }

    /// Held iff no earlier claim conflicts, which is stronger than that no held claim does.
    private static boolean isHeld(int id, Map<Integer, Wanted> model) {
        Wanted wanted = model.get(id);
        return model.entrySet().stream().noneMatch(other -> other.getKey() < id && other.getValue().conflictsWith(wanted));
    }

    /// Priorities that a client could work out would let it choose the shape of the tree by the order of its requests: a list,
    /// whose depth is the number of claims.
    @Property(tries = 5)
    void noOrderOfClaimsMakesTheTableDeep(@ForAll long seed, @ForAll long guessedSeed) throws InterruptedException {
        Assume.that(seed != guessedSeed);
        IntervalIndex<Claim> guessed = new IntervalIndex<>(new SplittableRandom(guessedSeed).nextLong());
        int claims = 1 << 16;
        long[] priorities = new long[claims];
        // The first thread gives its claims the even ids.
        Arrays.setAll(priorities, i -> guessed.priority(2L * i + 2));
        List<Integer> descending = new ArrayList<>(IntStream.range(0, claims).boxed().toList());
        descending.sort((a, b) -> Long.compare(priorities[b], priorities[a]));
        int[] starts = new int[claims];
        for (int rank = 0; rank < claims; rank++) {
            starts[descending.get(rank)] = rank;
        }
        AtomicReference<Throwable> failure = new AtomicReference<>();
        Thread shallow = new Thread(null, () -> {
            Locks locks = new Locks(new SplittableRandom(seed));
            List<TestClaim> made = new ArrayList<>();
            for (int start : starts) {
                made.add(locks.claim(0, LeaseMode.SHARED, start, start + 1));
            }
            made.forEach(claim -> locks.release(claim, _ -> { }));
        }, "a small stack", 256 << 10);
        shallow.setUncaughtExceptionHandler((_, e) -> failure.set(e));
        shallow.start();
        shallow.join();
        assertThat(failure.get()).isNull();
    }

    @Example
    void aWriterIsNotStarvedByReaders() {
        Locks locks = new Locks(new SplittableRandom(1));
        TestClaim reader = locks.claim("reader", LeaseMode.SHARED, 0, 10);
        TestClaim writer = locks.claim("writer", LeaseMode.EXCLUSIVE, 9, 20);
        TestClaim late = locks.claim("late reader", LeaseMode.SHARED, 19, 30);
        TestClaim elsewhere = locks.claim("elsewhere", LeaseMode.EXCLUSIVE, 30, 31);
        assertThat(locks.isHeld(reader)).isTrue();
        assertThat(locks.isHeld(writer)).isFalse();
        assertThat(locks.isHeld(late)).as("waits behind the writer").isFalse();
        assertThat(locks.isHeld(elsewhere)).isTrue();
        List<Object> held = new ArrayList<>();
        locks.release(writer, held::add);
        assertThat(held).as("a writer that gives up lets the reader pass").containsExactly("late reader");
    }
}
