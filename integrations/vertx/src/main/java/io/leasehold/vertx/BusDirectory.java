package io.leasehold.vertx;

import com.google.common.base.Preconditions;
import com.google.common.base.Throwables;
import io.leasehold.structures.AsyncRemoteHashMap;
import io.leasehold.structures.MapEvent;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.Subscription;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.core.spi.cluster.RegistrationListener;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Where the instances of a cluster listen, and which consumers they have. Thread-safe.
///
/// Each instance writes its [BusEntry]s into one map with events, and follows that map with a [BusCopy]. An instance is the authority on
/// its own entries: it writes again whatever the map has lost, and deletes what it has withdrawn.
final class BusDirectory {
    private final String self;
    private final Supplier<RemoteHashMap<String, byte[]>> opener;
    private final Follower follower;
    /// Owns the copy and `isMember`, and never waits.
    private final Executor state = Offloaded.serial();
    /// Waits for the nodes.
    private final Executor reader = Offloaded.serial();
    private final BusCopy copy;
    /// The lookups that the next round trip serves together.
    private final AtomicReference<@Nullable CompletableFuture<@Nullable Void>> nextRefresh = new AtomicReference<>();
    private final AtomicBoolean isRetryDue = new AtomicBoolean();
    private volatile Feed feed;
    private volatile boolean isClosed;
    private boolean isMember = true;

    /// Hears of what concerns the members. Its methods must not wait.
    interface Follower {
        /// The map has this view now.
        void onRecorded(BusView view);

        /// The map may have entries of an instance that is no member.
        void onStranger();
    }

    /// A scan of the map, and the events that follow it. After a gap a new one takes its place.
    private final class Feed {
        final RemoteHashMap<String, byte[]> map = opener.get();
        final CompletableFuture<Boolean> scanned = new CompletableFuture<>();
        final Subscription events;
        volatile boolean isBroken;

        Feed() {
            try {
                events = map.listen(this::apply, () -> replace(this));
            } catch (RuntimeException e) {
                Offloaded.closeQuietly(map);
                throw e;
            }
        }

        void load() {
            try {
                Map<String, byte[]> all = map.scan().collect(Collectors.toMap(RemoteHashMap.Scanned::key, RemoteHashMap.Scanned::value));
                BusView view = BusView.parse(all.remove(BusView.KEY));
                CompletableFuture.runAsync(() -> {
                    copy.replaceAll(all);
                    follower.onRecorded(view);
                    copy.disputed().forEach(BusDirectory.this::mend);
                }, state).join();
                scanned.complete(true);
                follower.onStranger();
            } catch (RuntimeException e) {
                close();
                throw e;
            }
        }

        /// It waits, so that the events stay at the node, which bounds them, until the copy can take them.
        void apply(MapEvent<String, byte[]> event) {
            if (scanned.join()) {
                CompletableFuture.runAsync(() -> {
                    if (!isBroken) {
                        changed(event.key(), event.value());
                    }
                }, state).join();
            }
        }

        void close() {
            isBroken = true;
            scanned.complete(false);
            events.close();
            Offloaded.closeQuietly(map);
        }
    }

    BusDirectory(String self, Supplier<RemoteHashMap<String, byte[]>> opener, RegistrationListener listener, Follower follower) {
        this.self = self;
        this.opener = opener;
        this.follower = follower;
        copy = new BusCopy(self, listener);
        feed = new Feed();
        feed.load();
    }

    private void changed(String key, byte @Nullable [] value) {
        if (key.equals(BusView.KEY)) {
            follower.onRecorded(BusView.parse(value));
            return;
        }
        copy.store(key, value);
        if (copy.isDisputed(key)) {
            mend(key);
        } else if (value != null && copy.isOfStranger(key)) {
            follower.onStranger();
        }
    }

    /// An expelled instance would only race the one that removes its entries.
    private void mend(String key) {
        if (isMember && !isClosed) {
            CompletableFuture<?> _ = write(key);
        }
    }

    /// Makes the map agree with this instance on one of its keys. The handle keeps the order of the writes to a key.
    private CompletableFuture<@Nullable Void> write(String key) {
        byte[] value = copy.own(key);
        return send(map -> value != null ? map.set(key, value) : map.delete(key).<@Nullable Void>thenApply(_ -> null));
    }

    /// Stores a view, unless the map has a later one.
    void record(BusView view) {
        CompletableFuture<?> _ = send(map -> map.merge(BusView.KEY, view.bytes(),
                (old, next) -> BusView.parse(old).number() < view.number() ? next : old));
    }

    /// After a failure, a new feed shows what is left to write.
    private <T extends @Nullable Object> CompletableFuture<T> send(
            Function<AsyncRemoteHashMap<String, byte[]>, CompletableFuture<T>> write) {
        Feed used = feed;
        return Offloaded.begin(() -> write.apply(used.map.async())).whenComplete((_, failure) -> {
            // An entry that is too long stays so.
            if (failure != null && !(Throwables.getRootCause(failure) instanceof IllegalArgumentException)) {
                used.isBroken = true;
                retryLater();
            }
        });
    }

    /// Shares an entry of this instance. If that fails, the instance goes on trying, since Vert.x keeps the consumer.
    CompletableFuture<@Nullable Void> add(BusEntry entry) {
        return change(entry, () -> copy.addOwn(entry));
    }

    CompletableFuture<@Nullable Void> remove(BusEntry entry) {
        return change(entry, () -> copy.removeOwn(entry));
    }

    private CompletableFuture<@Nullable Void> change(BusEntry entry, Runnable change) {
        return CompletableFuture.completedFuture(entry).thenComposeAsync(_ -> {
            change.run();
            return entry.isLocal() || isClosed ? CompletableFuture.<@Nullable Void>completedFuture(null) : write(entry.key());
        }, state);
    }

    /// Includes each consumer whose registration has completed. While the nodes are unreachable, it returns those that it knows, if any.
    CompletableFuture<List<RegistrationInfo>> consumersOf(String address) {
        return refreshed().handleAsync((_, failure) -> {
            List<RegistrationInfo> known = copy.lookUp(address);
            if (known.isEmpty() && failure != null) {
                throw new CompletionException(failure);
            }
            return known;
        }, state);
    }

    CompletableFuture<NodeInfo> infoOf(String instance) {
        return CompletableFuture.supplyAsync(() -> copy.infoOf(instance), state)
                .thenCompose(known -> known.map(CompletableFuture::completedFuture).orElseGet(() -> refreshed().thenApplyAsync(
                        _ -> copy.infoOf(instance).orElseThrow(() -> new NoSuchElementException(instance + " is no member")), state)));
    }

    private CompletableFuture<@Nullable Void> refreshed() {
        CompletableFuture<@Nullable Void> mine = new CompletableFuture<>();
        CompletableFuture<@Nullable Void> waiting = nextRefresh.compareAndExchange(null, mine);
        if (waiting != null) {
            return waiting;
        }
        reader.execute(() -> {
            nextRefresh.set(null);
            try {
                refresh();
                mine.complete(null);
            } catch (RuntimeException e) {
                retryLater();
                mine.completeExceptionally(e);
            }
        });
        return mine;
    }

    private void refresh() {
        Preconditions.checkState(!isClosed, "this instance has left the cluster");
        Feed old = feed;
        if (!old.isBroken && old.events.isActive()) {
            old.events.catchUp();
        }
        if (old.isBroken || !old.events.isActive()) {
            old.isBroken = true;
            Feed next = new Feed();
            feed = next;
            Offloaded.POOL.execute(old::close);
            next.load();
        }
    }

    private void replace(Feed broken) {
        broken.isBroken = true;
        CompletableFuture<?> _ = refreshed();
    }

    private void retryLater() {
        if (!isClosed && !isRetryDue.getAndSet(true)) {
            Offloaded.retry(reader, () -> {
                isRetryDue.set(false);
                CompletableFuture<?> _ = refreshed();
            });
        }
    }

    /// Takes a view of the members, and sends no more messages to those that have left.
    void onView(List<String> members) {
        state.execute(() -> {
            boolean wasMember = isMember;
            isMember = members.contains(self);
            copy.onView(members);
            if (isMember && !wasMember) {
                replace(feed);
            }
        });
    }

    /// Keeps the copy as it is, since those that this instance can still reach may go on serving it.
    void onExpelled() {
        state.execute(() -> isMember = false);
    }

    /// Deletes the entries of departed instances. An instance joins before it writes, so the owner of an entry has left if it is missing
    /// from a later list of the members. One that has returned meanwhile writes its entries again.
    void sweep(Supplier<List<String>> members) {
        Set<String> keys = CompletableFuture.supplyAsync(copy::keysOfStrangers, state).join();
        if (!keys.isEmpty()) {
            List<String> living = members.get();
            long _ = feed.map.removeAll(keys.stream().filter(key -> !living.contains(BusEntry.ownerOf(key))).toList());
        }
    }

    /// Withdraws this instance's entries. If that fails, a member does it.
    void close() {
        isClosed = true;
        CompletableFuture.runAsync(() -> {
            Feed last = feed;
            try {
                long _ = last.map.removeAll(CompletableFuture.supplyAsync(copy::ownKeys, state).join());
            } catch (RuntimeException e) {
                Offloaded.LOG.log(Level.DEBUG, "cannot withdraw the registrations", e);
            }
            last.close();
        }, reader).join();
    }
}
