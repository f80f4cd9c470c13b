package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.primitives.Ints;
import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.Lease;
import io.leasehold.lease.NamedMemory;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.NodeCounts;
import io.leasehold.lease.Session;
import io.leasehold.rig.TestCluster;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Supplier;

/// Applies steps to a deployment and to plain collections, and compares every result and failure. Maps, queues and named memory all
/// stand for a list of numbers here.
final class LifeCycleModel implements AutoCloseable {
    static final List<String> PRINCIPALS = List.of(Clusters.WRITER, Clusters.WRITER, Clusters.WRITER, Clusters.READER);

    private static final int PAGE_BYTES = 4096;
    private static final int LARGE_BYTES = 100_000;
    private static final Duration TERM = Duration.ofSeconds(30);

    private final TestCluster deployment;
    private final List<Session> sessions = new ArrayList<>();
    private final Map<String, Life> lives = new HashMap<>();
    private final List<Handle> handles = new ArrayList<>();
    private int lastNumber;

    enum Action { OPEN, ADD, REMOVE, READ, DESTROY, RESIZE, FILL, CLOSE, RECONNECT }

    enum Kind { MAP, QUEUE, PAGE }

    /// @param choice picks the handle, the protection or the length
    record Step(Action action, int client, Kind kind, String name, int choice) {
        /// Maps and queues share their names, and named memory has its own.
        String key() {
            return kind == Kind.PAGE ? "page " + name : name;
        }
    }

    /// One allocation, from its creation to its end.
    private static final class Life {
        private final Step creation;
        private final List<Integer> numbers = new ArrayList<>();
        private boolean isGone;

        Life(Step creation) {
            this.creation = creation;
        }
    }

    private record Handle(int client, Life life, Numbers numbers) {
    }

    /// @param add takes the number and the length of its padding
    /// @param remove takes the first number
    private record Numbers(BiConsumer<Integer, Integer> add, IntConsumer remove, Supplier<List<Integer>> read, Runnable close) {
    }

    LifeCycleModel(TestCluster deployment) {
        this.deployment = deployment;
        PRINCIPALS.forEach(principal -> sessions.add(deployment.session(principal)));
    }

    void apply(Step step) {
        switch (step.action) {
            case OPEN -> open(step);
            case DESTROY -> destroy(step);
            case RESIZE -> resize(new Step(Action.RESIZE, step.client, Kind.PAGE, step.name, step.choice));
            case RECONNECT -> {
                handles.stream().filter(handle -> handle.client == step.client).toList().forEach(this::closeHandle);
                sessions.set(step.client, deployment.session(PRINCIPALS.get(step.client))).close();
            }
            case ADD -> withHandle(step, handle -> add(handle, 0));
            case FILL -> withHandle(step, this::fill);
            case REMOVE -> withHandle(step, LifeCycleModel::remove);
            case READ -> withHandle(step, LifeCycleModel::read);
            case CLOSE -> withHandle(step, this::closeHandle);
        }
    }

    private void withHandle(Step step, Consumer<Handle> use) {
        if (!handles.isEmpty()) {
            use.accept(handles.get(step.choice % handles.size()));
        }
    }

    private static Class<?> denial(int client) {
        return PRINCIPALS.get(client).equals(Clusters.READER) ? AccessDeniedException.class : null;
    }

    /// @param failure what the call must throw, or `null`
    /// @return whether it took effect
    private static boolean expect(Class<?> failure, Runnable call) {
        if (failure == null) {
            call.run();
        } else {
            assertThatThrownBy(call::run).isInstanceOf(failure);
        }
        return failure == null;
    }

    /// As [#expect], for a call that a full node may refuse without effect.
    private static boolean expectUnlessFull(Class<?> failure, Runnable call) {
        try {
            return expect(failure, call);
        } catch (CapacityException _) {
            return false;
        }
    }

    private void open(Step step) {
        Life existing = lives.get(step.key());
        Life life = existing != null ? existing : new Life(step);
        Runnable opening = () -> handles.add(new Handle(step.client, life, numbers(step, existing != null)));
        if (existing != null) {
            expect(existing.creation.kind == step.kind ? null : IllegalArgumentException.class, opening);
        } else if (expectUnlessFull(denial(step.client), opening)) {
            lives.put(step.key(), life);
        } else if (denial(step.client) == null) {
            // A full node may be left with a root for the next client to finish. Its own kind can destroy that.
            assertThat(catchThrowable(destroying(step)::run)).matches(thrown -> thrown == null || thrown instanceof NoSuchNameException);
        }
    }

    private void destroy(Step step) {
        Life life = lives.get(step.key());
        Class<?> failure = life == null ? NoSuchNameException.class
                : life.creation.kind != step.kind ? IllegalArgumentException.class : denial(step.client);
        if (expect(failure, destroying(step))) {
            lives.remove(step.key()).isGone = true;
        }
    }

    private Runnable destroying(Step step) {
        Session session = sessions.get(step.client);
        return switch (step.kind) {
            case MAP -> () -> RemoteHashMap.destroy(session, step.name);
            case QUEUE -> () -> RemoteQueue.destroy(session, step.name);
            case PAGE -> () -> session.freeNamed(step.name);
        };
    }

    private void resize(Step step) {
        Life old = lives.get(step.key());
        if (expectUnlessFull(old == null ? NoSuchNameException.class : denial(step.client),
                () -> sessions.get(step.client).resize(step.name, (long) PAGE_BYTES << (step.choice % 8)))) {
            Life moved = new Life(old.creation);
            moved.numbers.addAll(old.numbers);
            lives.put(step.key(), moved).isGone = true;
        }
    }

    private static Class<?> writeFailure(Handle handle) {
        return handle.life.isGone ? NoSuchNameException.class : denial(handle.client);
    }

    private boolean add(Handle handle, int paddingBytes) {
        int number = ++lastNumber;
        return expectUnlessFull(writeFailure(handle), () -> handle.numbers.add.accept(number, paddingBytes))
                && handle.life.numbers.add(number);
    }

    private void fill(Handle handle) {
        boolean hasRoom = handle.life.creation.kind != Kind.PAGE;
        while (hasRoom) {
            hasRoom = add(handle, LARGE_BYTES);
        }
    }

    private static void remove(Handle handle) {
        List<Integer> numbers = handle.life.numbers;
        if (!numbers.isEmpty() && expect(writeFailure(handle), () -> handle.numbers.remove.accept(numbers.getFirst()))) {
            numbers.removeFirst();
        }
    }

    private static void read(Handle handle) {
        expect(handle.life.isGone ? NoSuchNameException.class : null,
                () -> assertThat(handle.numbers.read.get()).isEqualTo(handle.life.numbers));
    }

    private void closeHandle(Handle handle) {
        handles.remove(handle);
        handle.numbers.close.run();
    }

    /// Reads everything through old and new handles, and then destroys it: no memory may stay behind.
    void audit() {
        List<Step> creations = lives.values().stream().map(life -> life.creation).toList();
        creations.forEach(this::open);
        handles.forEach(LifeCycleModel::read);
        creations.forEach(this::destroy);
        handles.forEach(handle -> add(handle, 0));
        assertThat(deployment.sum(NodeCounts::heapBytes)).isZero();
    }

    @Override
    public void close() {
        List.copyOf(handles).forEach(this::closeHandle);
    }

    private Numbers numbers(Step step, boolean exists) {
        Session session = sessions.get(step.client);
        Protection protection = step.choice % 2 == 0 ? Protection.STRUCTURE : Protection.BLOCK;
        return switch (step.kind) {
            case MAP -> inMap(RemoteHashMap.open(session, step.name, Codec.INT, Codec.BYTES,
                    MapOptions.defaults().withProtection(protection).withGroupsPerSubtable(2).withMaxDepth(6)));
            case QUEUE -> inQueue(RemoteQueue.open(session, step.name, Codec.BYTES,
                    QueueOptions.unbounded().withProtection(protection).withSlotsPerSegment(4)));
            case PAGE -> inPage(session, exists ? session.open(step.name) : session.openOrCreate(step.name, PAGE_BYTES));
        };
    }

    private static byte[] padded(int number, int paddingBytes) {
        return Arrays.copyOf(Ints.toByteArray(number), Integer.BYTES + paddingBytes);
    }

    private static Numbers inMap(RemoteHashMap<Integer, byte[]> map) {
        return new Numbers((number, padding) -> assertThat(map.put(number, padded(number, padding))).isNull(),
                number -> assertThat(Ints.fromByteArray(map.remove(number))).isEqualTo(number),
                () -> contents(map.values()).stream().sorted().toList(), map::close);
    }

    private static Numbers inQueue(RemoteQueue<byte[]> queue) {
        return new Numbers((number, padding) -> queue.add(padded(number, padding)),
                number -> assertThat(Ints.fromByteArray(queue.remove())).isEqualTo(number), () -> contents(queue), queue::close);
    }

    private static List<Integer> contents(Collection<byte[]> values) {
        List<Integer> numbers = values.stream().map(Ints::fromByteArray).toList();
        assertThat(values.size()).isEqualTo(numbers.size());
        return numbers;
    }

    /// The page is a bit set.
    private static Numbers inPage(Session session, NamedMemory page) {
        BiConsumer<Integer, Long> flip = (number, sign) -> {
            try (Lease lease = session.acquireWrite(page, TERM)) {
                lease.fetchAndAdd((long) number / Long.SIZE * Long.BYTES, sign << number);
            }
        };
        return new Numbers((number, _) -> flip.accept(number, 1L), number -> flip.accept(number, -1L), () -> {
            long[] words = new long[(int) page.lengthBytes() / Long.BYTES];
            try (Lease lease = session.acquireRead(page, TERM)) {
                lease.read(0, MemorySegment.ofArray(words));
            }
            return BitSet.valueOf(words).stream().boxed().toList();
        }, () -> { });
    }
}
