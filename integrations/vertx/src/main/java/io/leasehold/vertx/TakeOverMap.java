package io.leasehold.vertx;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.structures.Permit;
import io.leasehold.structures.RemoteSemaphore;
import io.vertx.core.Future;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.AbstractMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The map in which Vert.x notes the highly available verticles of each instance, under the instance's id. Thread-safe.
///
/// Vert.x takes over from an instance by reading its entry, deploying the verticles, and removing the entry. It does not expect that
/// instance to return. So a member handles a departure only while it has the cluster's *turn*, and finds only the entries of those that are
/// out of the election then. An instance that returns is in the election before it takes the turn. If it finds its entry, nobody has taken
/// over and nobody will.
///
/// A volatile node can lose an entry too. The map has one partition, and its *life* under the key `life` tells that case from a take-over.
final class TakeOverMap extends AbstractMap<String, String> {
    static final String NAME = "__vertx.haInfo";

    private static final String LIFE = "life";
    private static final Duration TURN_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);

    private final String self;
    private final Map<String, String> stored;
    private final RemoteSemaphore turn;
    private final InstanceViews views;
    private final OwnVerticles own;
    /// It is set from an expulsion until the instance knows what is still its own, and opens when the verticles have stopped.
    private final AtomicReference<@Nullable CountDownLatch> expulsion = new AtomicReference<>();
    /// Those from whom Vert.x may take over now.
    private volatile Set<String> departed = Set.of();
    /// The life of the map in which this instance has stored its entry.
    private @Nullable String life;
    private int proposedLives;
    /// Whether Vert.x has written this instance's entry, and whether it has removed it on closing.
    private boolean isListed;
    private boolean isWithdrawn;

    TakeOverMap(String self, Map<String, String> stored, RemoteSemaphore turn, InstanceViews views, OwnVerticles own) {
        this.self = self;
        this.stored = stored;
        this.turn = turn;
        this.views = views;
        this.own = own;
    }

    private boolean isVisible(Object id) {
        return self.equals(id) || views.members().contains(id) || departed.contains(id);
    }

    @Override
    public @Nullable String get(Object id) {
        return isVisible(id) ? stored.get(id) : null;
    }

    @Override
    public boolean containsKey(Object id) {
        return stored.containsKey(id);
    }

    @Override
    public Set<Entry<String, String>> entrySet() {
        return stored.entrySet().stream().filter(entry -> isVisible(entry.getKey())).collect(Collectors.toSet());
    }

    /// Vert.x writes only its own entry, and does not use the result.
    @Override
    public synchronized @Nullable String put(String id, String entry) {
        own.onWritten(entry);
        isListed = true;
        if (expulsion.get() == null && !isWithdrawn) {
            String present = presentLife();
            // An instance that has yet to notice its expulsion must not bring back an entry that was taken over.
            if (present.equals(life) && stored.replace(self, own.entry()) != null) {
                own.onStored();
            } else if (!present.equals(life) || (views.hasPlace() && expulsion.get() == null)) {
                store(present);
            }
        }
        return null;
    }

    private String presentLife() {
        String proposed = self + "/" + ++proposedLives;
        return Objects.requireNonNullElse(stored.putIfAbsent(LIFE, proposed), proposed);
    }

    private void store(String present) {
        stored.put(self, own.entry());
        life = present;
        own.onStored();
    }

    @Override
    public @Nullable String remove(Object id) {
        if (self.equals(id)) {
            synchronized (this) {
                isWithdrawn = true;
            }
        }
        return stored.remove(id);
    }

    /// Begins to undeploy the verticles, and returns a wait for that. Vert.x must keep its quorum until then.
    Runnable onExpelled() {
        CountDownLatch stopped = new CountDownLatch(1);
        expulsion.set(stopped);
        Offloaded.POOL.execute(() -> {
            synchronized (this) {
                Future<?> _ = own.stop().onComplete(_ -> stopped.countDown());
            }
        });
        return () -> {
            if (!Uninterruptibles.awaitUninterruptibly(stopped, STOP_TIMEOUT)) {
                Offloaded.LOG.log(Level.WARNING, "the verticles of the expelled instance {0} are slow to stop", self);
            }
        };
    }

    /// Runs `announcement`, which tells Vert.x of a view. After an expulsion, it also deploys again what nobody has taken over.
    void aroundView(Runnable announcement) {
        CountDownLatch last = expulsion.get();
        if (last != null) {
            persist(() -> {
                try (Permit _ = takeTurn()) {
                    settle(last);
                }
            });
        }
        announcement.run();
        synchronized (this) {
            if (expulsion.get() == null && !isWithdrawn) {
                own.restart();
            }
        }
    }

    private synchronized void settle(CountDownLatch last) {
        if (!views.hasPlace()) {
            return;
        }
        if (isListed && !isWithdrawn) {
            String present = presentLife();
            if (present.equals(life) && !stored.containsKey(self)) {
                Offloaded.LOG.log(Level.INFO, "others have taken over the verticles of the instance {0}", self);
                own.onTakenOver();
            }
            store(present);
        }
        expulsion.compareAndSet(last, null);
    }

    /// Runs `event`, which tells Vert.x of a departure, and lets Vert.x take over during it.
    void aroundDeparture(Runnable event) {
        AtomicReference<@Nullable Permit> held = new AtomicReference<>();
        persist(() -> {
            // An instance joins before it writes, so the entries are read first.
            Set<String> strangers = new HashSet<>(stored.keySet());
            strangers.removeIf(id -> id.equals(LIFE) || views.members().contains(id));
            if (!strangers.isEmpty()) {
                if (held.get() == null) {
                    held.set(takeTurn());
                }
                views.participants().forEach(strangers::remove);
                departed = strangers;
            }
        });
        try {
            event.run();
        } finally {
            departed = Set.of();
            Permit permit = held.get();
            if (permit != null) {
                Offloaded.closeQuietly(permit);
            }
        }
    }

    private Permit takeTurn() {
        Permit permit = turn.async().tryAcquire(TURN_TIMEOUT).join();
        if (permit == null) {
            throw new IllegalStateException("another instance is still taking over");
        }
        return permit;
    }

    /// Repeats a step until it succeeds, or this instance has lost its place.
    private void persist(Runnable step) {
        while (views.hasPlace()) {
            try {
                step.run();
                return;
            } catch (RuntimeException e) {
                Offloaded.LOG.log(Level.DEBUG, "cannot tell who runs which verticles, and will try again", e);
                Uninterruptibles.sleepUninterruptibly(Offloaded.RETRY_PAUSE);
            }
        }
    }
}
