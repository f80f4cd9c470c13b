package io.leasehold.replication.raft;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.replication.state.Catalogue;
import io.leasehold.replication.state.Contents;
import io.leasehold.replication.state.Entry;
import io.leasehold.replication.state.Held;
import io.leasehold.replication.state.Machine;
import io.leasehold.replication.state.Structures;
import io.leasehold.structures.internal.replicated.protocol.Answer;
import io.leasehold.structures.internal.replicated.protocol.Place;
import io.leasehold.structures.internal.replicated.protocol.Request;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/// This node's replica of one group, as Ratis drives it. Thread-safe.
public final class Replica extends BaseStateMachine {
    /// Less than the leader waits for a response.
    private static final Duration LOAD_WAIT = Duration.ofSeconds(30);

    private final int group;
    private final Surroundings node;
    private final Snapshots snapshots;
    /// Held while the machine changes.
    private final ReentrantLock lock = new ReentrantLock();
    private final Object appending = new Object();
    private final Set<Watch> watches = ConcurrentHashMap.newKeySet();
    /// `null` while a snapshot loads, and after the end.
    private volatile @Nullable Machine machine;
    /// When this replica last applied an authority, or something that may hide one.
    private volatile OptionalLong authorisedNanos = OptionalLong.empty();
    /// Completes when the snapshot that came last has been loaded.
    private volatile CompletableFuture<Void> loaded = CompletableFuture.completedFuture(null);
    private volatile boolean isStopped;

    private record Watch(int slot, boolean forRoom, CompletableFuture<Boolean> ready) {
    }

    /// The answers to an entry, which Ratis hands to the proposer in this process as they are.
    record Applied(AtomicReference<List<Answer>> answers) implements Message {
        @Override
        public ByteString getContent() {
            return ByteString.EMPTY;
        }

        /// Empty if the entry did nothing. Ratis keeps this object for a while, but must not keep long values.
        List<Answer> take() {
            return Objects.requireNonNull(answers.getAndSet(List.of()));
        }
    }

    Replica(int group, Path directory, Surroundings node) {
        this.group = group;
        this.node = node;
        snapshots = new Snapshots(directory);
    }

    /// The contents of the group; `null` while it has none.
    public @Nullable Contents contents() {
        Machine now = machine;
        return now == null ? null : now.contents();
    }

    /// The structure in a slot, if the replica has it.
    public @Nullable Held find(int slot) {
        return contents() instanceof Structures structures ? structures.find(slot) : null;
    }

    long timeMicros() {
        Machine now = machine;
        return now == null ? 0 : now.timeMicros();
    }

    OptionalLong authorisedNanos() {
        return authorisedNanos;
    }

    @Override
    public void initialize(RaftServer server, RaftGroupId id, RaftStorage storage) throws IOException {
        super.initialize(server, id, storage);
        snapshots.storage().init(storage);
        load();
    }

    @Override
    public StateMachineStorage getStateMachineStorage() {
        return snapshots.storage();
    }

    @Override
    public LifeCycle.State getLifeCycleState() {
        return loaded.isDone() ? LifeCycle.State.RUNNING : LifeCycle.State.PAUSED;
    }

    /// Ratis is about to put a snapshot from the leader in place.
    @Override
    public void pause() {
        loaded = new CompletableFuture<>();
        try {
            snapshots.syncReceived();
        } catch (IOException e) {
            fail(e);
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void reinitialize() throws IOException {
        try {
            load();
        } catch (IOException | RuntimeException | Error e) {
            fail(e);
            throw e;
        } finally {
            loaded.complete(null);
        }
    }

    /// Has Ratis handle a message from another replica.
    CompletableFuture<byte[]> receive(RaftServer server, Request.Raft call) throws IOException {
        if (call.method() == Transport.APPEND) {
            // An old and a new leader may send at once, and Ratis lets only one thread append.
            synchronized (appending) {
                return Transport.receive(server, call);
            }
        }
        return call.method() == Transport.SNAPSHOT ? receiveSnapshot(server, call) : Transport.receive(server, call);
    }

    /// A piece waits until the last snapshot has been loaded. Ratis would otherwise move that one's file away under the loader, and then
    /// overlook the new one.
    private CompletableFuture<byte[]> receiveSnapshot(RaftServer server, Request.Raft call) throws IOException {
        synchronized (snapshots) {
            try {
                Uninterruptibles.getUninterruptibly(loaded, LOAD_WAIT);
            } catch (ExecutionException | TimeoutException e) {
                throw new IOException("group " + group + " is still loading a snapshot", e);
            }
            return Transport.receive(server, call);
        }
    }

    private void load() throws IOException {
        lock.lock();
        try {
            discard();
            Machine fresh = new Machine(group == Place.CATALOGUE.group() ? new Catalogue()
                    : new Structures(node.tables(), node.objects()));
            TermIndex position = snapshots.load(fresh);
            if (position != null) {
                setLastAppliedTermIndex(position);
                authorisedNanos = OptionalLong.of(node.clock().getAsLong());
            }
            machine = fresh;
        } finally {
            lock.unlock();
        }
    }

    private void discard() {
        Machine old = machine;
        machine = null;
        if (old != null) {
            old.destroy();
        }
    }

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        LogEntryProto logged = transaction.getLogEntry();
        List<Answer> answers = List.of();
        lock.lock();
        try {
            Machine now = machine;
            if (now != null && !isStopped) {
                answers = apply(now, logged);
            }
        } catch (RuntimeException | Error e) {
            // Ratis would log this and go on, with a replica that differs from the others.
            fail(e);
        } finally {
            lock.unlock();
        }
        watches.forEach(this::check);
        return CompletableFuture.completedFuture(new Applied(new AtomicReference<>(answers)));
    }

    private List<Answer> apply(Machine now, LogEntryProto logged) {
        ByteString bytes = logged.getStateMachineLogEntry().getLogData();
        Entry entry = Entry.decode(bytes.asReadOnlyByteBuffer());
        List<Answer> answers = List.of();
        // A leader that is deposed and elected again may append what it prepared before it had to wait for the leader in between.
        if (entry.term() == logged.getTerm()) {
            answers = now.apply(entry, logged.getIndex());
            if (entry.authorises()) {
                authorisedNanos = OptionalLong.of(node.clock().getAsLong());
            }
        }
        snapshots.noteEntry(bytes.size());
        updateLastAppliedTermIndex(logged.getTerm(), logged.getIndex());
        return answers;
    }

    @Override
    public void notifyTermIndexUpdated(long term, long index) {
        if (!isStopped) {
            super.notifyTermIndexUpdated(term, index);
        }
    }

    /// Completes with true when a caller that is blocked on the queue in `slot` should try again, and with false after `timeout`.
    @SuppressWarnings("FutureReturnValueIgnored") // The action cannot fail.
    CompletableFuture<Boolean> watch(int slot, boolean forRoom, Duration timeout) {
        Watch watch = new Watch(slot, forRoom, new CompletableFuture<>());
        watches.add(watch);
        watch.ready.completeOnTimeout(false, timeout.toNanos(), TimeUnit.NANOSECONDS).whenComplete((_, _) -> watches.remove(watch));
        check(watch);
        return watch.ready;
    }

    private void check(Watch watch) {
        Held held = find(watch.slot);
        if (held == null || held.isReady(watch.forRoom)) {
            watch.ready.complete(true);
        }
    }

    /// Starts to write a snapshot in the background if the log has grown enough.
    ///
    /// @return whether one is written, and waits for [#takeSnapshot]
    boolean snapshotIfDue() {
        if (snapshots.isDue() && lock.tryLock()) {
            try {
                Machine now = machine;
                if (now != null && !isStopped) {
                    snapshots.start(now.capture(), getLastAppliedTermIndex());
                }
            } finally {
                lock.unlock();
            }
        }
        return snapshots.isWritten();
    }

    /// Ratis calls this between two entries, so it only puts the snapshot in place that was written beside them.
    @Override
    public long takeSnapshot() throws IOException {
        return snapshots.publish();
    }

    @Override
    public void notifyLogFailed(Throwable cause, LogEntryProto entry) {
        fail(cause);
    }

    private void fail(Throwable cause) {
        if (!isStopped) {
            isStopped = true;
            node.onFailure().accept(cause);
        }
    }

    /// Applies nothing more.
    void stop() {
        isStopped = true;
    }

    @Override
    public void close() {
        stop();
        snapshots.close();
        lock.lock();
        try {
            discard();
        } catch (CancellationException _) {
            // The node is closing, and frees its memory as a whole.
        } finally {
            lock.unlock();
        }
    }
}
