package io.leasehold.vertx;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.structures.ElectionView;
import io.leasehold.structures.Participant;
import io.leasehold.structures.RemoteElection;
import io.leasehold.structures.ViewSubscription;
import io.vertx.core.spi.cluster.NodeListener;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Keeps an instance in the cluster's election, and tells Vert.x who joins and leaves. Thread-safe.
///
/// Vert.x needs the same sequence of changes everywhere, but each listener of an election may skip other views. So the members record the
/// latest view that they see in the [BusDirectory], and report only what they read there.
final class InstanceViews implements BusDirectory.Follower {
    private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(30);
    private static final long EXPELLED = Long.MAX_VALUE;

    private final String self;
    private final RemoteElection<String> election;
    private final Supplier<@Nullable NodeListener> listener;
    /// Runs the listener, which blocks while Vert.x takes over verticles.
    private final Executor events = Offloaded.serial();
    /// Joins, sweeps and leaves.
    private final Executor chores = Offloaded.serial();
    private final AtomicBoolean isSweepDue = new AtomicBoolean();
    private final CountDownLatch firstView = new CountDownLatch(1);
    private volatile @Nullable BusDirectory directory;
    private volatile @Nullable Participant place;
    /// Only an instance with high availability has it.
    private volatile @Nullable TakeOverMap takeOvers;
    private volatile boolean isOldest;
    private volatile boolean hasLeft;
    /// It changes only between events, so that all listeners find the same members during one event.
    private volatile List<String> members = List.of();
    /// Those of whom the listener has heard. Only `events` uses it.
    private List<String> announced = List.of();
    private BusView seen = BusView.NONE;
    private BusView recorded = BusView.NONE;
    /// The least number of a view that is news.
    private long next = EXPELLED;

    InstanceViews(String self, RemoteElection<String> election, Supplier<@Nullable NodeListener> listener) {
        this.self = self;
        this.election = election;
        this.listener = listener;
    }

    List<String> members() {
        return members;
    }

    /// Asks the nodes, which may be ahead of [#members].
    List<String> participants() {
        return election.participants();
    }

    /// Whether this instance is in the election. It turns false before the others hear of an expulsion.
    boolean hasPlace() {
        Participant now = place;
        return !hasLeft && now != null && now.isActive();
    }

    synchronized TakeOverMap takeOvers(Supplier<TakeOverMap> first) {
        TakeOverMap map = Objects.requireNonNullElseGet(takeOvers, first);
        takeOvers = map;
        return map;
    }

    /// Returns when [#members] has this instance.
    void join(BusDirectory opened) {
        directory = opened;
        enter();
        ViewSubscription _ = election.listen(this::see);
        if (!Uninterruptibles.awaitUninterruptibly(firstView, JOIN_TIMEOUT)) {
            throw NodeUnavailableException.of("cannot record the members within " + JOIN_TIMEOUT.toSeconds() + " s", null);
        }
    }

    private BusDirectory directory() {
        return Objects.requireNonNull(directory);
    }

    private void enter() {
        Optional.ofNullable(place).ifPresent(Offloaded::closeQuietly);
        Participant joined = election.join(self);
        place = joined;
        ElectionView<String> view = election.view();
        synchronized (this) {
            next = view.number();
            see(view);
        }
        CompletableFuture<?> _ = joined.whenLost().thenRun(this::onExpelled);
    }

    private synchronized void onExpelled() {
        if (hasLeft) {
            return;
        }
        Offloaded.LOG.log(Level.WARNING, "the instance {0} has lost its place in the cluster, and joins again", self);
        next = EXPELLED;
        isOldest = false;
        directory().onExpelled();
        TakeOverMap map = takeOvers;
        Runnable awaitStop = map == null ? () -> { } : map.onExpelled();
        events.execute(() -> {
            awaitStop.run();
            // Without members, Vert.x has no quorum, and defers further deployments.
            members = List.of();
            if (announced.contains(self)) {
                announced = announced.stream().filter(id -> !id.equals(self)).toList();
                tell(to -> to.nodeLeft(self));
            }
        });
        chores.execute(() -> persist(() -> {
            // A request to join that waits out the outage would bring a place that is lost at once, and so a second fail-over.
            ElectionView<String> _ = election.view();
            enter();
        }));
    }

    private void persist(Runnable chore) {
        try {
            if (!hasLeft) {
                chore.run();
            }
        } catch (RuntimeException e) {
            Offloaded.LOG.log(Level.DEBUG, "cannot reach the cluster, and will try again", e);
            Offloaded.retry(chores, () -> persist(chore));
        }
    }

    private synchronized void see(ElectionView<String> view) {
        if (view.number() > seen.number()) {
            // An instance that has joined again may still have its old place.
            seen = new BusView(view.number(), view.participants().stream().distinct().toList());
        }
        advance();
    }

    @Override
    public synchronized void onRecorded(BusView view) {
        recorded = view;
        advance();
    }

    private void advance() {
        if (hasLeft || next == EXPELLED) {
            return;
        }
        if (seen.number() > recorded.number()) {
            directory().record(seen);
        }
        List<String> view = recorded.members();
        if (recorded.number() >= next && view.contains(self)) {
            next = recorded.number() + 1;
            isOldest = view.getFirst().equals(self);
            directory().onView(view);
            onStranger();
            events.execute(() -> within(TakeOverMap::aroundView, () -> announce(view)));
        }
    }

    private void announce(List<String> view) {
        List<String> before = announced;
        announced = view;
        members = view;
        before.stream().filter(id -> !view.contains(id))
                .forEach(id -> within(TakeOverMap::aroundDeparture, () -> tell(to -> to.nodeLeft(id))));
        view.stream().filter(id -> !before.contains(id)).forEach(id -> tell(to -> to.nodeAdded(id)));
        firstView.countDown();
    }

    private void within(BiConsumer<TakeOverMap, Runnable> frame, Runnable event) {
        TakeOverMap map = takeOvers;
        if (map == null) {
            event.run();
        } else {
            frame.accept(map, event);
        }
    }

    private void tell(Consumer<NodeListener> event) {
        NodeListener to = listener.get();
        try {
            if (to != null && !hasLeft) {
                event.accept(to);
            }
        } catch (RuntimeException e) {
            Offloaded.LOG.log(Level.WARNING, "the listener for members has failed", e);
        }
    }

    /// The oldest member sweeps for all. If it dies first, the next view has another.
    @Override
    public void onStranger() {
        if (isOldest && !isSweepDue.getAndSet(true)) {
            chores.execute(() -> persist(() -> {
                isSweepDue.set(false);
                if (isOldest) {
                    directory().sweep(election::participants);
                }
            }));
        }
    }

    void leave() {
        hasLeft = true;
        CompletableFuture.runAsync(() -> {
            Optional.ofNullable(place).ifPresent(Offloaded::closeQuietly);
            Offloaded.closeQuietly(election);
        }, chores).join();
    }
}
