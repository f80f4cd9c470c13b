package io.leasehold.trials.soak;

import com.google.common.base.Stopwatch;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;

/// Chooses the operations of one client thread, and checks their results. It outlives the client's processes. Not thread-safe.
final class Driver {
    private static final Duration PACE = Duration.ofMillis(40);
    private static final int BACKLOG_MAX = 128;
    private static final int LARGE_BYTES_MIN = 1 << 20;
    private static final int LARGE_BYTES_MAX = 3 << 20;
    private static final int SHORT_LIVED_COUNT_MAX = 64;
    /// By then the node has fenced the session that may still create an abandoned structure.
    private static final Duration ABANDONED_WAIT = Plan.SESSION_TERM.multipliedBy(4);

    private final int number;
    private final int client;
    private final int thread;
    private final Targets targets;
    private final Ledger ledger;
    private final Tally tally;
    private final Random random;
    private final List<CounterLedger> counters = Stream.generate(CounterLedger::new).limit(Plan.COUNTERS).toList();
    private final Deque<Abandoned> abandoned = new ArrayDeque<>();
    private long cycles;
    private ClientProcess process;

    /// A short-lived structure whose cycle was interrupted.
    private record Abandoned(long structure, long dueNanos) {
    }

    private interface Attempt {
        boolean succeeds() throws InterruptedException;
    }

    Driver(int number, Targets targets, Ledger ledger, Tally tally, long seed) {
        this.number = number;
        this.targets = targets;
        this.ledger = ledger;
        this.tally = tally;
        client = number / Plan.THREADS;
        thread = number % Plan.THREADS;
        random = new Random(seed);
        process = targets.client(client);
    }

    /// Runs random operations until the load is over.
    void work(Load load) throws InterruptedException {
        while (!load.isOver() && !tally.hasFindings()) {
            process = targets.client(client);
            boolean works = process.isReady() && !load.isIdle(client);
            if (works) {
                step(load.valueBytes(random));
            }
            if (!works || !load.isBusy(client)) {
                Thread.sleep(PACE);
            }
        }
    }

    private void step(int bytes) throws InterruptedException {
        int perMille = random.nextInt(1000);
        if (perMille < 3 && thread == 0) {
            // Only one key of each client takes large values, which bounds the live data.
            write(ownKey(0), random.nextInt(LARGE_BYTES_MIN, LARGE_BYTES_MAX));
        } else if (perMille < 6) {
            cycle(bytes);
        } else if (perMille < 350) {
            write(ownKey(random.nextInt(Plan.KEYS_PER_DRIVER)), bytes);
        } else if (perMille < 400) {
            int key = ownKey(random.nextInt(Plan.KEYS_PER_DRIVER));
            // Removing an absent key changes nothing, so an insertion in doubt could legitimately still follow it.
            write(key, ledger.keys().get(key).isCertain() ? KeyLedger.ABSENT : bytes);
        } else if (perMille < 700) {
            read(random.nextInt(ledger.keys().size()));
        } else if (perMille < 800) {
            increment(random.nextInt(Plan.COUNTERS));
        } else if (perMille < 900 && ledger.queue().owed().size() < BACKLOG_MAX) {
            put(bytes);
        } else {
            consume();
        }
    }

    /// Checks and removes the driver's keys, checks its counts, and destroys what it has abandoned.
    void removeOwnData() throws InterruptedException {
        process = targets.client(client);
        for (int index = 0; index < Plan.KEYS_PER_DRIVER; index++) {
            int key = ownKey(index);
            insist("read key " + key, () -> read(key));
            insist("remove key " + key, () -> write(key, KeyLedger.ABSENT));
        }
        for (int index = 0; index < Plan.COUNTERS; index++) {
            int counter = index;
            insist("merge counter " + counter, () -> increment(counter));
        }
        for (Abandoned each : abandoned) {
            insist("destroy structure " + each.structure(), () -> process.call(thread, Verb.DESTROY, each.structure()).isAcknowledged());
        }
    }

    /// Removes the counters and drains the queue, after all drivers have removed their own data.
    void removeSharedData() throws InterruptedException {
        insist("remove the counters", () -> {
            Response response = process.call(thread, Verb.REMOVE_COUNTERS);
            if (response.isAcknowledged() && response.result().orElseThrow() != 0) {
                tally.find("the maps have " + response.text() + " entries after all keys were removed");
            }
            return response.isAcknowledged();
        });
        // What a dead consumer had received comes back only after the visibility timeout.
        Stopwatch quiet = Stopwatch.createStarted();
        while (!tally.hasFindings() && quiet.elapsed().compareTo(
                ledger.queue().owed().isEmpty() ? Operations.VISIBILITY.plusSeconds(1) : Operations.VISIBILITY.multipliedBy(10)) <= 0) {
            if (consume()) {
                quiet.reset().start();
            }
        }
        if (!tally.hasFindings() && !ledger.queue().owed().isEmpty()) {
            tally.find("the queue has lost the acknowledged elements " + ledger.queue().owed());
        }
    }

    /// Nothing is disturbed any more, so a handle that keeps failing has not recovered.
    private void insist(String what, Attempt attempt) throws InterruptedException {
        Stopwatch watch = Stopwatch.createStarted();
        while (!tally.hasFindings() && !attempt.succeeds()) {
            if (watch.elapsed().compareTo(Plan.HANG) > 0) {
                tally.find(process + " cannot " + what + " after the last disturbance");
            }
            Thread.sleep(PACE);
        }
    }

    private int ownKey(int index) {
        return number * Plan.KEYS_PER_DRIVER + index;
    }

    private boolean write(int key, int bytes) throws InterruptedException {
        long version = ledger.keys().get(key).beginWrite(bytes);
        Response response = bytes == KeyLedger.ABSENT ? process.call(thread, Verb.DELETE, key)
                : process.call(thread, Verb.SET, key, version, bytes);
        report("key " + key, ledger.keys().get(key).endWrite(version, response.outcome()));
        return response.isAcknowledged();
    }

    private boolean read(int key) throws InterruptedException {
        KeyLedger.Read read = ledger.keys().get(key).beginRead();
        Response response = process.call(thread, Verb.GET, key);
        // A miss of the cache tells as little about the key's version as a read without a response.
        boolean isMiss = Operations.mayBeEvicted(key) && response.isAcknowledged() && response.result().isEmpty();
        report("key " + key, read.end(isMiss ? new Response(Response.Outcome.UNKNOWN, "") : response));
        return response.isAcknowledged();
    }

    private boolean increment(int counter) throws InterruptedException {
        Response response = process.call(thread, Verb.INCREMENT, counter, number);
        report("counter " + counter, counters.get(counter).incremented(response));
        return response.isAcknowledged();
    }

    private void put(int bytes) throws InterruptedException {
        long element = ledger.queue().beginPut(bytes);
        report("element " + element, ledger.queue().endPut(element, process.call(thread, Verb.PUT, element, bytes).outcome()));
    }

    /// Returns whether the queue delivered an element.
    private boolean consume() throws InterruptedException {
        Response received = process.call(thread, Verb.RECEIVE);
        if (!received.isAcknowledged() || received.result().isEmpty()) {
            return false;
        }
        long element = received.result().orElseThrow();
        ledger.queue().beginAcknowledge(element);
        report("element " + element, ledger.queue().endAcknowledge(element, process.call(thread, Verb.ACKNOWLEDGE)));
        return true;
    }

    private void cycle(int bytes) throws InterruptedException {
        while (!abandoned.isEmpty() && System.nanoTime() - abandoned.getFirst().dueNanos() > 0
                && process.call(thread, Verb.DESTROY, abandoned.getFirst().structure()).isAcknowledged()) {
            abandoned.removeFirst();
        }
        long structure = 2 * (cycles++ * Plan.DRIVERS + number) + random.nextInt(2);
        if (!process.call(thread, Verb.CYCLE, structure, random.nextInt(1, SHORT_LIVED_COUNT_MAX), bytes).isAcknowledged()) {
            abandoned.add(new Abandoned(structure, System.nanoTime() + ABANDONED_WAIT.toNanos()));
        }
    }

    private void report(String subject, Optional<String> violation) {
        violation.ifPresent(what -> tally.find(process + ", " + subject + ": " + what));
    }
}
