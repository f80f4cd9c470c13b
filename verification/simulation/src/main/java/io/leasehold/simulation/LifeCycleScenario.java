package io.leasehold.simulation;

import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.Lease;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.LeaseExpiredException;
import io.leasehold.lease.NamedMemory;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.RemoteAddress;
import io.leasehold.lease.Session;
import io.leasehold.structures.Codec;
import io.leasehold.structures.MapOptions;
import io.leasehold.structures.Protection;
import io.leasehold.structures.QueueOptions;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.RemoteQueue;
import io.leasehold.testkit.history.FifoQueue;
import io.leasehold.testkit.history.Linearizability;
import io.leasehold.testkit.history.Operation;
import io.leasehold.testkit.history.Operation.Kind;
import io.leasehold.testkit.history.Specification;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Clients create, open, use, close, resize and destroy maps, queues and named memory on a node that is often full. One may only read.
///
/// Each allocation has a history of its own, so a handle that reaches another allocation spoils one of them. Besides, a handle fails
/// as destroyed only after a client has tried to destroy it, and always after one has succeeded.
final class LifeCycleScenario {
    private static final long NONE = Client.NONE;
    private static final int KEYS = 2;
    private static final int HANDLES_MAX = 4;
    private static final int PAGE_BYTES = 256;
    private static final int BALLAST_BYTES = 300 << 10;
    private static final Duration TERM = Duration.ofMillis(200);
    private static final String LIFE = "life";

    private final Stage stage;
    private final MapOptions mapOptions;
    private final QueueOptions queueOptions;
    private final Map<String, Name> names = new TreeMap<>();
    /// A queue has no place for a mark that tells it from its successor, so each gets another name.
    private int queues;

    private enum Type { MAP, QUEUE, PAGE }

    /// The attempts to end what a name means.
    private static final class Name {
        private final Type type;
        private final String text;
        private int begun;
        /// Those that cannot take effect any more.
        private int settled;
        /// The highest count of `begun` among those that succeeded.
        private int lastSuccess;

        Name(Type type, String text) {
            this.type = type;
            this.text = text;
        }
    }

    /// @param settledBefore that count of the name before the handle was opened
    /// @param begunAfter that count of the name after it was opened
    private record Handle(Name name, int settledBefore, int begunAfter, Uses uses) {
    }

    private record Uses(Runnable read, Runnable write, Runnable close) {
    }

    LifeCycleScenario(Stage stage, MapOptions mapOptions, QueueOptions queueOptions) {
        this.stage = stage;
        this.mapOptions = mapOptions;
        this.queueOptions = queueOptions;
    }

    void play(int writers, int deathsMax) {
        for (int i = 0; i < writers; i++) {
            stage.play(stage.client("client"), this::step);
        }
        stage.play(stage.client(Stage.READER), this::step);
        new Misfortunes(stage, deathsMax).happen();
        stage.awaitClients();
        Client auditor = stage.client("auditor");
        stage.alone(auditor, () -> names.values().forEach(name -> auditor.insists(() -> audit(auditor, name))));
        Map<String, List<Operation>> histories =
                stage.history().stream().collect(Collectors.groupingBy(Operation::object, TreeMap::new, Collectors.toList()));
        histories.forEach((object, history) -> {
            if (object.startsWith("queue")) {
                FifoQueue.check(history);
            } else {
                Linearizability.checkEach(history, object.startsWith("map") ? Specification.MAP_ENTRY : Specification.WORD);
            }
        });
    }

    private void audit(Client auditor, Name name) {
        try {
            open(auditor, name).ifPresent(handle -> {
                handle.uses.read.run();
                handle.uses.close.run();
            });
        } catch (CapacityException _) {
            // It did not exist, and there is no room to create it.
        }
    }

    private void step(Client client) {
        List<Handle> handles = client.opened(_ -> new ArrayList<>());
        try {
            switch (handles.isEmpty() ? 0 : client.chance.nextInt(16)) {
                case 0, 1, 2 -> open(client, anyName(client)).ifPresent(handles::add);
                case 3, 4 -> destroy(client, handles.get(client.chance.nextInt(handles.size())).name);
                case 5 -> fill(client);
                default -> use(client, handles.get(client.chance.nextInt(handles.size())));
            }
        } catch (LeaseExpiredException _) {
            client.startOver();
        }
        if (handles.size() > HANDLES_MAX) {
            handles.removeFirst().uses.close.run();
        }
    }

    private Name anyName(Client client) {
        Type type = Type.values()[client.chance.nextInt(Type.values().length)];
        String text = switch (type) {
            case MAP -> "map " + client.chance.nextInt(2);
            case QUEUE -> "queue " + queues;
            case PAGE -> "page";
        };
        return names.computeIfAbsent(text, _ -> new Name(type, text));
    }

    /// Takes the node's memory, and mostly gives it back after a moment.
    private static void fill(Client client) {
        List<RemoteAddress> ballast = new ArrayList<>();
        try {
            while (true) {
                ballast.add(client.session().allocate(BALLAST_BYTES));
            }
        } catch (CapacityException _) {
            LockSupport.parkNanos(client.chance.nextLong(1_000_000));
            ballast.stream().skip(client.chance.nextInt(4) / 3).forEach(client.session()::free);
        }
    }

    private void use(Client client, Handle handle) {
        Name name = handle.name;
        boolean isGone = name.lastSuccess > handle.begunAfter;
        boolean writes = client.chance.nextInt(3) > 0;
        try {
            (writes ? handle.uses.write : handle.uses.read).run();
            require(!isGone, client, "used a handle of " + name.text + " after that was destroyed");
            require(!writes || !isReader(client), client, "changed " + name.text);
        } catch (NoSuchNameException e) {
            require(name.begun > handle.settledBefore, client, "lost " + name.text + ", which no client has destroyed: " + e);
        } catch (AccessDeniedException e) {
            // The device refuses a lease on named memory that is freed under it.
            boolean mayBeFreed = name.type == Type.PAGE && name.begun > handle.settledBefore;
            require(mayBeFreed || (writes && isReader(client)), client, "was denied " + name.text + ": " + e);
        }
    }

    private void destroy(Client client, Name name) {
        Session session = client.session();
        boolean isVariant = client.chance.nextInt(3) == 0;
        if (isVariant && name.type != Type.PAGE) {
            try {
                destroyAs(name.type == Type.MAP ? Type.QUEUE : Type.MAP, session, name.text);
                throw new AssertionError(client.process + " destroyed " + name.text + " as the other kind");
            } catch (IllegalArgumentException _) {
                return;
            }
        }
        int attempt = ++name.begun;
        queues += name.type == Type.QUEUE && attempt == 1 ? 1 : 0;
        stage.simulation().note(client.process, (isVariant ? "resizes " : "destroys ") + name.text);
        try {
            if (isVariant) {
                session.resize(name.text, PAGE_BYTES);
            } else {
                destroyAs(name.type, session, name.text);
            }
        } catch (LeaseException e) {
            name.settled += e.effect() == LeaseException.Effect.NONE ? 1 : 0;
            throw e;
        }
        name.settled++;
        name.lastSuccess = Math.max(name.lastSuccess, attempt);
        require(!isReader(client), client, "destroyed " + name.text);
    }

    private static void destroyAs(Type type, Session session, String name) {
        switch (type) {
            case MAP -> RemoteHashMap.destroy(session, name);
            case QUEUE -> RemoteQueue.destroy(session, name);
            case PAGE -> session.freeNamed(name);
        }
    }

    /// @return empty if it cannot be told which allocation of that name the handle means
    private Optional<Handle> open(Client client, Name name) {
        int settledBefore = name.settled;
        Protection protection = client.chance.nextInt(3) == 0 ? Protection.BLOCK : Protection.STRUCTURE;
        stage.simulation().note(client.process, "opens " + name.text);
        Uses uses = switch (name.type) {
            case MAP -> openMap(client, name, protection);
            case QUEUE -> name.begun > 0 ? null : openQueue(client, name, protection);
            case PAGE -> openPage(client, name);
        };
        return uses == null ? Optional.empty() : Optional.of(new Handle(name, settledBefore, name.begun, uses));
    }

    /// The first writer marks a map with a number that no other has.
    private @Nullable Uses openMap(Client client, Name name, Protection protection) {
        RemoteHashMap<String, Long> map =
                RemoteHashMap.open(client.session(), name.text, Codec.UTF_8, Codec.LONG, mapOptions.withProtection(protection));
        Long life = isReader(client) ? map.get(LIFE) : map.computeIfAbsent(LIFE, _ -> client.newValue());
        if (life == null) {
            map.close();
            return null;
        }
        List<String> keys = IntStream.range(0, KEYS).mapToObj(key -> name.text + "@" + life + " key " + key).toList();
        return new Uses(() -> {
            keys.forEach(key -> client.does(Kind.GET, key, NONE, NONE, () -> map.getOrDefault(key, NONE)));
            map.forEach((key, value) -> require(key.equals(LIFE) ? value.equals(life) : keys.contains(key), client,
                    "found " + key + "=" + value + " in " + name.text + "@" + life));
        }, () -> {
            String key = keys.get(client.chance.nextInt(KEYS));
            long value = client.newValue();
            if (client.chance.nextInt(3) == 0) {
                client.does(Kind.REMOVE, key, NONE, NONE, () -> Objects.requireNonNullElse(map.remove(key), NONE));
            } else {
                client.does(Kind.PUT, key, value, NONE, () -> Objects.requireNonNullElse(map.put(key, value), NONE));
            }
        }, map::close);
    }

    private @Nullable Uses openQueue(Client client, Name name, Protection protection) {
        RemoteQueue<Long> queue = RemoteQueue.open(client.session(), name.text, Codec.LONG, queueOptions.withProtection(protection));
        if (name.begun > 0) {
            queue.close();
            return null;
        }
        return new Uses(() -> stage.simulation().note(client.process, name.text + " holds " + queue), () -> {
            long value = client.newValue();
            if (client.chance.nextBoolean()) {
                client.does(Kind.ENQUEUE, name.text, value, NONE, () -> queue.offer(value) ? 1 : 0);
            } else {
                client.does(Kind.DEQUEUE, name.text, NONE, NONE, () -> Objects.requireNonNullElse(queue.poll(), NONE));
            }
        }, queue::close);
    }

    /// The first word is the mark, and the second a counter. A resize keeps both, so their history goes on.
    private static @Nullable Uses openPage(Client client, Name name) {
        Session session = client.session();
        NamedMemory page = session.openOrCreate(name.text, PAGE_BYTES);
        if (!isReader(client)) {
            try (Lease lease = session.acquireWrite(page, TERM)) {
                lease.compareAndSwap(0, 0, client.newValue());
            }
        }
        long life = readWord(session, page, 0);
        String counter = name.text + "@" + life;
        return life == 0 ? null : new Uses(() -> client.does(Kind.GET, counter, NONE, NONE, () -> readWord(session, page, 1)), () -> {
            long value = client.newValue();
            try (Lease lease = session.acquireWrite(page, TERM)) {
                client.does(Kind.FETCH_AND_ADD, counter, value, NONE, () -> lease.fetchAndAdd(Long.BYTES, value));
            }
        }, () -> { });
    }

    private static long readWord(Session session, NamedMemory page, long index) {
        long[] word = new long[1];
        try (Lease lease = session.acquireRead(page, TERM)) {
            lease.read(index * Long.BYTES, MemorySegment.ofArray(word));
        }
        return word[0];
    }

    private static boolean isReader(Client client) {
        return client.process.name().startsWith(Stage.READER);
    }

    private static void require(boolean holds, Client client, String otherwise) {
        if (!holds) {
            throw new AssertionError(client.process + " " + otherwise);
        }
    }
}
