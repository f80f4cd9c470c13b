package io.leasehold.simulation;

import io.leasehold.lease.LeaseException;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.QueueOptions;
import io.leasehold.structures.RemoteQueue;
import io.leasehold.testkit.history.FifoQueue;
import io.leasehold.testkit.history.Operation;
import io.leasehold.testkit.history.Operation.Kind;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// Clients that put elements on a queue and take them off: each comes out once, in order, and none gets lost.
final class QueueScenario {
    private static final long NONE = Client.NONE;
    private static final String QUEUE = "queue";
    private static final int SEVERAL = 3;
    /// One in so many operations begins with a new session.
    private static final int LEAVES_IN = 12;
    private static final long ABSENCE_NANOS_MAX = 6_000_000_000L;

    private final Stage stage;
    private final QueueOptions options;
    private Codec<Long> values = Codec.LONG;
    private boolean isSwept;
    private boolean isCalled;
    private final Set<Long> removed = new HashSet<>();
    /// Those of which nobody knows.
    private final Set<Long> perhapsRemoved = new HashSet<>();

    QueueScenario(Stage stage, QueueOptions options) {
        this.stage = stage;
        this.options = options;
    }

    /// Has sweeps happen; see [Upkeep].
    QueueScenario swept() {
        values = Upkeep.LONG_VALUES;
        isSwept = true;
        return this;
    }

    /// Has every other client take [AccessPath#CALLS].
    QueueScenario called() {
        isCalled = true;
        return this;
    }

    void play(int clients, int deathsMax) {
        for (int i = 0; i < clients; i++) {
            stage.play(stage.client("client"), this::one);
        }
        new Misfortunes(stage, deathsMax).happen();
        stage.awaitClients();
        Client auditor = stage.client("auditor");
        stage.alone(auditor, () -> auditor.insists(() -> drain(auditor)));
        FifoQueue.check(withoutRemoved(stage.history()), options.capacity());
    }

    /// What was removed from the middle was never in the queue as far as order goes; and if it was taken as well, that is found.
    private List<Operation> withoutRemoved(List<Operation> history) {
        Set<Long> taken = history.stream().filter(one -> one.kind() == Kind.DEQUEUE && !one.isPending()).map(Operation::result)
                .collect(Collectors.toSet());
        return history.stream().filter(one -> one.kind() != Kind.ENQUEUE || !removed.contains(one.argument())
                && (!perhapsRemoved.contains(one.argument()) || taken.contains(one.argument()))).toList();
    }

    /// Takes all that is left, down to "empty": what is missing then is lost.
    private void drain(Client auditor) {
        long taken = 0;
        while (taken != NONE) {
            taken = take(auditor);
        }
    }

    private RemoteQueue<Long> queue(Client client) {
        return client.opened(session -> Leasehold.on(session).queue(QUEUE, values).options(options).path(client.path(isCalled)).open());
    }

    private void one(Client client) {
        if (isSwept) {
            Upkeep.stir(stage, client);
        } else if (client.chance.nextInt(LEAVES_IN) == 0) {
            // Whoever comes back knows nothing of the queue, and what others know is old by then.
            client.disconnect();
            LockSupport.parkNanos(client.chance.nextLong(ABSENCE_NANOS_MAX));
        }
        if (options.capacity() == QueueOptions.UNBOUNDED && client.chance.nextInt(3) == 0) {
            several(client);
            return;
        }
        if (client.chance.nextBoolean()) {
            long value = client.newValue();
            client.does(Kind.ENQUEUE, QUEUE, value, NONE, () -> queue(client).offer(value) ? 1 : 0);
        } else {
            take(client);
        }
    }

    /// Puts or takes some together, or removes one from wherever it is.
    private void several(Client client) {
        switch (client.chance.nextInt(3)) {
            case 0 -> {
                long[] values = LongStream.generate(client::newValue).limit(SEVERAL).toArray();
                client.doesTogether(Kind.ENQUEUE, QUEUE, values, results -> {
                    queue(client).addAll(Arrays.stream(values).boxed().toList());
                    results.addAll(Collections.nCopies(SEVERAL, 1L));
                });
            }
            case 1 -> client.doesTogether(Kind.DEQUEUE, QUEUE, LongStream.generate(() -> NONE).limit(SEVERAL).toArray(), results -> {
                if (queue(client).drainTo(results, SEVERAL) == 0) {
                    results.add(NONE);
                }
            });
            default -> remove(client, client.recentValue());
        }
    }

    private void remove(Client client, long value) {
        boolean isNew = perhapsRemoved.add(value);
        boolean isInDoubt = true;
        try {
            if (queue(client).remove(value) && !removed.add(value)) {
                throw new AssertionError("removed twice: " + value);
            }
            isInDoubt = false;
        } catch (LeaseException e) {
            isInDoubt = e.effect() == LeaseException.Effect.UNKNOWN;
            throw e;
        } finally {
            if (isNew && !isInDoubt) {
                perhapsRemoved.remove(value);
            }
        }
    }

    private long take(Client client) {
        return client.does(Kind.DEQUEUE, QUEUE, NONE, NONE, () -> orNone(queue(client).poll()));
    }

    private static long orNone(@Nullable Long value) {
        return value == null ? NONE : value;
    }
}
