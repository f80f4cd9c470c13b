package io.leasehold.benchmarks.worker;

import com.google.common.base.Preconditions;
import com.google.common.collect.Iterators;
import com.google.common.primitives.Ints;
import io.leasehold.benchmarks.workload.Client;
import io.leasehold.benchmarks.workload.EverydayData;
import io.leasehold.benchmarks.workload.EverydayRow;
import io.leasehold.benchmarks.workload.IdiomStore;
import io.leasehold.benchmarks.workload.MapStore;
import io.leasehold.benchmarks.workload.QueueStore;
import io.leasehold.benchmarks.workload.Records;
import io.leasehold.benchmarks.workload.TableStore;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Makes the operations of the everyday workloads on one client. Keys are chosen uniformly, and each value that is read is checked.
final class EverydaySteps {
    static final int LOAD_BATCH = 1000;

    private static final int CLEARED_ENTRIES = 100;
    private static final int TABLE_KEYS = 20_000;
    private static final int LONG_KEYS = 64;
    private static final int QUEUE_BATCH = 64;
    private static final Duration TAKE_TIMEOUT = Duration.ofSeconds(30);

    final Client client;
    final MapStore data;

    private final Workbench workbench;
    private final int keys;
    private final int valueBytes;
    private @Nullable IdiomStore idioms;

    /// One operation.
    interface Step {
        void run() throws Exception;
    }

    private EverydaySteps(Workbench workbench, Client client, int keys, int valueBytes) throws Exception {
        this.workbench = workbench;
        this.client = client;
        this.keys = keys;
        this.valueBytes = valueBytes;
        data = client.map("data", keys);
    }

    /// Connects, unless an earlier task of the process has.
    static EverydaySteps of(Workbench workbench, EverydayData data) throws Exception {
        return workbench.keep("everyday", () -> new EverydaySteps(workbench, workbench.keep("client", data.server()::connect), data.keys(),
                data.valueBytes()));
    }

    /// The steps for one of 16 threads that share two sessions.
    EverydaySteps ofThread(int number) throws Exception {
        return number % 2 == 0 ? this : workbench.keep("second", () -> new EverydaySteps(workbench, client.another(), keys, valueBytes));
    }

    /// Opens and fills what the row needs, and returns its step for one thread.
    Step stepOf(EverydayRow row) throws Exception {
        return switch (row) {
            case GET, COLD_GET, AFTER_REST -> this::get;
            case MIXED, THREADS, VIRTUAL, BUSY -> mixed(2);
            case PACED -> mixed(20);
            case HOT_KEY -> client::increment;
            case RELOAD -> () -> data.putAll(entries(ThreadLocalRandom.current().nextInt(Math.max(1, keys - LOAD_BATCH)), keys));
            case SET_32K, GET_32K -> longValues(32 << 10, row == EverydayRow.SET_32K);
            case SET_1M, GET_1M -> longValues(1 << 20, row == EverydayRow.SET_1M);
            case GET_ALL, ASYNC, SCAN -> reads(row, workbench.keep("table", this::fillTable));
            case QUEUE, QUEUE_BATCH, PING_PONG -> queued(row, workbench.keep("queue", () -> client.queue("queue")));
            case SHORT_LIFE, OPEN, CLEAR, JOB, LOCK, REFUSED_LOCK, HOT_LOCK -> idiom(row, idioms());
            case PERMIT, ELECTION, RATE_LIMIT, EVENT, MESSAGE, PUBLISH, PUBLISH_TO_TEN ->
                new CoordinationSteps(workbench, workbench.keep("coordination", client::coordination), valueBytes).stepOf(row);
            case CONNECT, COLD_MIXED, FIRST_PUTS, LOAD -> throw new IllegalArgumentException(row + " repeats no step");
        };
    }

    private void get() throws Exception {
        int number = ThreadLocalRandom.current().nextInt(keys);
        check(data.get(Records.key(number)), number);
    }

    private Step mixed(int stepsPerPut) {
        return () -> {
            if (ThreadLocalRandom.current().nextInt(stepsPerPut) == 0) {
                put(ThreadLocalRandom.current().nextInt(keys));
            } else {
                get();
            }
        };
    }

    void put(int number) throws Exception {
        data.put(Records.key(number), value(number));
    }

    /// Half of these are reads, in a map that need not have the key yet.
    void putOrMiss() throws Exception {
        int number = ThreadLocalRandom.current().nextInt(keys);
        if (ThreadLocalRandom.current().nextBoolean()) {
            put(number);
        } else {
            Optional.ofNullable(data.get(Records.key(number))).ifPresent(found -> check(found, number));
        }
    }

    /// A batch of the entries from `first` on and below `end`.
    IdentityHashMap<byte[], byte[]> entries(int first, int end) {
        IdentityHashMap<byte[], byte[]> batch = new IdentityHashMap<>(LOAD_BATCH);
        IntStream.range(first, Math.min(end, first + LOAD_BATCH)).forEach(number -> batch.put(Records.key(number), value(number)));
        return batch;
    }

    private Step longValues(int bytes, boolean writes) throws Exception {
        byte[] value = new byte[bytes];
        MapStore map = workbench.keep("long " + bytes, () -> {
            MapStore opened = client.map("long" + bytes, LONG_KEYS);
            for (int number = 0; number < LONG_KEYS; number++) {
                opened.set(Records.key(number), value);
            }
            return opened;
        });
        Iterator<byte[]> inTurn = Iterators.cycle(IntStream.range(0, LONG_KEYS).mapToObj(Records::key).toList());
        return writes ? () -> map.set(inTurn.next(), value)
                : () -> checkCount(Objects.requireNonNull(map.get(inTurn.next())).length, bytes);
    }

    private TableStore fillTable() throws Exception {
        TableStore table = client.table("table");
        for (int first = 0; first < TABLE_KEYS; first += LOAD_BATCH) {
            table.putAll(entries(first, TABLE_KEYS));
        }
        return table;
    }

    private Step reads(EverydayRow row, TableStore table) {
        if (row == EverydayRow.SCAN) {
            return () -> {
                BitSet seen = new BitSet(TABLE_KEYS);
                table.scan(value -> seen.set(numberOf(value)));
                checkCount(seen.cardinality(), TABLE_KEYS);
            };
        }
        int count = row == EverydayRow.ASYNC ? 1000 : 100;
        return () -> {
            int first = ThreadLocalRandom.current().nextInt(TABLE_KEYS - count);
            List<byte[]> wanted = IntStream.range(first, first + count).mapToObj(Records::key).toList();
            Collection<byte[]> found = row == EverydayRow.ASYNC ? table.getAsync(wanted) : table.getAll(wanted);
            checkCount(found.stream().mapToInt(this::numberOf).sum(), IntStream.range(first, first + count).sum());
        };
    }

    private Step queued(EverydayRow row, QueueStore queue) throws Exception {
        if (row == EverydayRow.QUEUE_BATCH) {
            return () -> {
                queue.putAll(Collections.nCopies(QUEUE_BATCH, value(0)));
                checkCount(queue.takeAll(QUEUE_BATCH, TAKE_TIMEOUT), QUEUE_BATCH);
            };
        }
        QueueStore answers = row == EverydayRow.PING_PONG ? workbench.keep("answers", this::startEcho) : queue;
        return () -> {
            queue.put(value(0));
            check(answers.take(TAKE_TIMEOUT), 0);
        };
    }

    private IdiomStore idioms() {
        idioms = idioms != null ? idioms : client.idioms();
        return idioms;
    }

    private Step idiom(EverydayRow row, IdiomStore store) throws Exception {
        if (row == EverydayRow.REFUSED_LOCK) {
            // The steps run on other threads than this one.
            workbench.keep("taken", () -> {
                ofThread(1).idioms().lock("taken");
                return true;
            });
            return () -> Preconditions.checkState(!store.tryLock("taken"), "the server has granted a lock twice");
        }
        return switch (row) {
            case SHORT_LIFE -> () -> store.useBriefly(newName(), value(0));
            case OPEN -> {
                store.fill("opened", entries(0, 1));
                yield () -> check(store.openAndGet("opened", Records.key(0)), 0);
            }
            case CLEAR -> {
                IdentityHashMap<byte[], byte[]> entries = entries(0, CLEARED_ENTRIES);
                yield () -> {
                    store.fill("cleared", entries);
                    store.clear("cleared");
                };
            }
            case JOB -> () -> check(store.runJob(value(0)), 0);
            default -> () -> {
                String name = row == EverydayRow.HOT_LOCK ? "hot" : newName();
                store.lock(name);
                store.unlock(name);
            };
        };
    }

    private static String newName() {
        return "order-" + ThreadLocalRandom.current().nextLong(Long.MAX_VALUE);
    }

    /// Starts a consumer with its own connection that moves each element to a second queue, and returns that.
    private QueueStore startEcho() throws Exception {
        Client other = client.another();
        QueueStore from = other.queue("queue");
        QueueStore to = other.queue("answers");
        Thread.ofPlatform().daemon().start(new FutureTask<>(() -> {
            while (true) {
                byte[] element = from.take(TAKE_TIMEOUT);
                if (element != null) {
                    to.put(element);
                }
            }
        }));
        return client.queue("answers");
    }

    private byte[] value(int number) {
        return ByteBuffer.allocate(valueBytes).putInt(number).array();
    }

    private int numberOf(byte @Nullable [] value) {
        return value == null || value.length != valueBytes ? -1 : Ints.fromByteArray(value);
    }

    private void check(byte @Nullable [] value, int number) {
        Preconditions.checkState(numberOf(value) == number, "the server has returned a wrong value for key %s", number);
    }

    private static void checkCount(int found, int expected) {
        Preconditions.checkState(found == expected, "the server has returned %s in place of %s", found, expected);
    }
}
