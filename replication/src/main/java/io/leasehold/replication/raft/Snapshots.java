package io.leasehold.replication.raft;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.rdma.internal.shared.HostSystem;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.replication.disk.DataDirectory;
import io.leasehold.replication.disk.GroupFiles;
import io.leasehold.replication.disk.SnapshotFile;
import io.leasehold.replication.disk.SnapshotOutline;
import io.leasehold.replication.disk.StoredSnapshot;
import io.leasehold.replication.state.GroupStateMachine;
import io.leasehold.replication.state.Image;
import io.leasehold.replication.state.Structures;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.util.FileUtils;
import org.apache.ratis.util.function.CheckedSupplier;
import org.jspecify.annotations.Nullable;

/// The snapshot of one replica: it comes from the leader, or a thread of its own writes it while entries are applied. Thread-safe.
final class Snapshots implements StateMachineStorage {
    private static final System.Logger LOG = System.getLogger(Snapshots.class.getName());
    /// As much as the longest value.
    private static final long OVERDUE_BYTES = 64 << 20;
    /// Writes that outrun a snapshot go on at 5 MB a second.
    private static final long THROTTLE_NANOS_PER_BYTE = 200;
    /// Less than the leader waits for a response.
    private static final Duration LOAD_WAIT = Duration.ofSeconds(30);
    private static final Duration COVER_PAUSE = Duration.ofSeconds(5);

    private final Path directory;
    private final Path draft;
    private final DurabilityBarrier promises;
    private final SnapshotSchedule schedule = new SnapshotSchedule();
    private volatile @Nullable SingleFileSnapshotInfo latest;
    /// The latest, if that was found damaged.
    private volatile @Nullable SingleFileSnapshotInfo damaged;
    private volatile boolean isWanted;
    private volatile OptionalLong coveringNanos = OptionalLong.empty();
    /// Completes when the snapshot that came last has been loaded.
    private volatile CompletableFuture<Void> loaded = CompletableFuture.completedFuture(null);
    private volatile boolean hasPieces;
    /// The position of the snapshot whose piece came last.
    private volatile TermIndex received = TermIndex.INITIAL_VALUE;
    private volatile @Nullable Thread writer;
    private volatile boolean isClosed;

    /// @param directory of the group
    Snapshots(Path directory, DurabilityBarrier promises) {
        this.directory = directory;
        this.promises = promises;
        draft = directory.resolve(SnapshotFile.DRAFT);
    }

    @Override
    public @Nullable SingleFileSnapshotInfo getLatestSnapshot() {
        return latest;
    }

    /// The position of the latest, or of the one that is being put in place. Ratis deletes the log before that one begins to load.
    Optional<TermIndex> position() {
        return isInstalling() ? Optional.of(received) : Optional.ofNullable(latest).map(SingleFileSnapshotInfo::getTermIndex);
    }

    /// Loads the latest snapshot, and returns its position; `null` if there is none.
    ///
    /// @param checked the outline of this snapshot, or of an earlier one
    @Nullable TermIndex load(GroupStateMachine machine, SnapshotOutline checked) throws IOException {
        List<StoredSnapshot> stored = StoredSnapshot.list(GroupFiles.snapshots(directory));
        if (stored.isEmpty()) {
            return null;
        }
        MD5Hash digest = stored.getFirst().storedDigest();
        latest = describe(stored.getFirst(), digest);
        SnapshotFile.read(stored.getFirst().file(), digest.equals(checked.digest()) ? checked : SnapshotOutline.NONE, machine::load);
        schedule.noteCapture(machine.sizeBytes());
        schedule.noteFile(Files.size(stored.getFirst().file()));
        return stored.getFirst().position();
    }

    private static SingleFileSnapshotInfo describe(StoredSnapshot snapshot, MD5Hash digest) {
        return new SingleFileSnapshotInfo(new FileInfo(snapshot.file(), digest), snapshot.position());
    }

    /// Has `ratis` take a piece of the leader's snapshot. It first waits until the last one has been loaded, since Ratis would otherwise
    /// move that one's file away under the loader, and then overlook the new one.
    synchronized InstallSnapshotReplyProto receive(SnapshotChunkProto piece, CheckedSupplier<InstallSnapshotReplyProto, IOException> ratis)
            throws IOException {
        try {
            Uninterruptibles.getUninterruptibly(loaded, LOAD_WAIT);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("the last snapshot is still loading", e);
        }
        if (piece.getRequestIndex() == 0) {
            discardPieces();
        }
        hasPieces = true;
        received = TermIndex.valueOf(piece.getTermIndex());
        InstallSnapshotReplyProto reply;
        try {
            reply = ratis.get();
        } catch (IOException | RuntimeException e) {
            // Once the snapshot is being put in place, the next start may need the pieces.
            if (loaded.isDone()) {
                discardPieces();
            }
            throw e;
        }
        if (piece.getDone() && reply.getResult() == InstallSnapshotResult.SUCCESS) {
            promises.orStop(() -> {
                DataDirectory.sync(directory);
                promises.afterInstall(received);
            });
            discardPieces();
        }
        return reply;
    }

    /// Ratis keeps each attempt that has failed or was given up.
    void discardPieces() {
        if (hasPieces) {
            synchronized (this) {
                hasPieces = false;
                promises.orStop(() -> GroupFiles.discardReceived(directory));
            }
        }
    }

    /// Ratis is about to put a snapshot from the leader in place, and to delete the log.
    void beginInstall() {
        loaded = new CompletableFuture<>();
        promises.orStop(() -> {
            GroupFiles.syncReceived(directory);
            promises.beforeInstall();
        });
    }

    void endInstall() {
        loaded.complete(null);
    }

    boolean isInstalling() {
        return !loaded.isDone();
    }

    /// Reads the latest snapshot. If it is damaged, another becomes due.
    ///
    /// @throws IOException with what is wrong
    void verify() throws IOException {
        if (HostSystem.isWindows()) {
            // Windows would not let a replacement move or delete the open file, so that has to wait.
            synchronized (this) {
                verifyLatest();
            }
        } else {
            verifyLatest();
        }
    }

    private void verifyLatest() throws IOException {
        SingleFileSnapshotInfo checked = latest;
        try {
            if (checked != null) {
                SnapshotOutline _ = new StoredSnapshot(checked.getFile().getPath(), checked.getTermIndex()).verify();
            }
        } catch (IOException e) {
            // Its replacement holds this monitor.
            synchronized (this) {
                if (isCurrent(checked) && !isInstalling()) {
                    damaged = checked;
                    isWanted = true;
                    throw e;
                }
            }
        }
    }

    @SuppressWarnings("ReferenceEquality") // A snapshot that is written anew may have the same position.
    private boolean isCurrent(@Nullable SingleFileSnapshotInfo snapshot) {
        return snapshot != null && snapshot == latest;
    }

    boolean isDamaged() {
        return isCurrent(damaged);
    }

    /// Makes one due, so that it replaces the log.
    void want() {
        isWanted = true;
    }

    /// Whether the latest snapshot includes the applied entry `index`. If not, a new snapshot becomes due, but not again soon after a
    /// failure.
    boolean cover(long index, long nowNanos) {
        Thread last = writer;
        boolean isWriting = last != null && last.isAlive();
        SingleFileSnapshotInfo known = latest;
        if (known != null && known.getIndex() >= index) {
            coveringNanos = OptionalLong.empty();
            return true;
        }
        if (!isWriting && coveringNanos.stream().allMatch(since -> nowNanos - since > COVER_PAUSE.toNanos())) {
            coveringNanos = OptionalLong.of(nowNanos);
            want();
        }
        return false;
    }

    void noteEntry(long index, int bytes) {
        schedule.noteEntry(index, bytes);
    }

    /// Delays an entry of this length if the log outruns the snapshot that is being written.
    void throttle(int bytes) {
        Thread last = writer;
        if (last != null && last.isAlive() && schedule.isOutrun()) {
            Uninterruptibles.joinUninterruptibly(last, Duration.ofNanos(THROTTLE_NANOS_PER_BYTE * bytes));
        }
    }

    boolean isWriting() {
        Thread last = writer;
        return last != null && last.isAlive();
    }

    /// Waits so long for the snapshot that is being written, and returns whether none is any more.
    boolean awaitWriter(Duration timeout) {
        Thread last = writer;
        if (last != null) {
            Uninterruptibles.joinUninterruptibly(last, timeout);
        }
        return !isWriting();
    }

    /// See [SnapshotSchedule#paysAtStop].
    boolean paysAtStop() {
        return schedule.paysAtStop();
    }

    boolean isDue(GroupStateMachine machine) {
        return !isWriting() && (isWanted || schedule.excessBytes(machine.sizeBytes()) >= 0
                || (machine.contents() instanceof Structures structures && structures.wantsSnapshot()));
    }

    /// Whether it cannot wait for the end of a long command, whose pieces it would have to write too.
    boolean isOverdue(GroupStateMachine machine) {
        return isWanted || schedule.excessBytes(machine.sizeBytes()) >= OVERDUE_BYTES;
    }

    /// Writes a snapshot in the background, and deletes the log that it replaces.
    void start(GroupStateMachine machine, TermIndex position, RaftLog log, SnapshotLoan loan) {
        StoredPast past = new StoredPast(latest, log, position.getIndex(), () -> isClosed);
        Image image = machine.capture(past);
        boolean borrows = machine.contents() instanceof Structures structures && structures.hasSuspendedObject();
        schedule.noteCapture(machine.sizeBytes());
        boolean wasWanted = isWanted;
        isWanted = false;
        writer = Threads.daemon("leasehold-snapshot").start(() -> {
            try {
                SnapshotLoan.Label made;
                try {
                    Optional<SnapshotLoan.Label> copy = borrows ? loan.borrow(past.snapshotIndex(), draft, () -> isClosed)
                            : Optional.empty();
                    made = copy.isPresent() ? copy.get() : new SnapshotLoan.Label(position, write(image));
                } finally {
                    image.release();
                }
                if (publish(made.position(), made.digest())) {
                    CompletableFuture<Long> _ = log.purge(schedule.purgeIndex(made.position().getIndex()));
                }
            } catch (CancellationException _) {
                schedule.noteCancellation();
                if (wasWanted) {
                    want();
                }
            } catch (IOException | RuntimeException | Error e) {
                LOG.log(Level.WARNING, "could not write {0}, so the log grows until the next snapshot: {1}", draft, e);
            } finally {
                FileUtils.deletePathQuietly(draft);
            }
        });
    }

    private MD5Hash write(Image image) throws IOException {
        return SnapshotFile.write(draft, records -> image.writeTo(record -> {
            if (isClosed) {
                throw new CancellationException("the replica is closing");
            }
            records.accept(record);
        }));
    }

    /// Puts the draft in place, unless one that is as good is there or has come from the leader.
    private synchronized boolean publish(TermIndex position, MD5Hash digest) throws IOException {
        SingleFileSnapshotInfo known = latest;
        long leastIndex = known == null ? 0 : known.getIndex() + (isDamaged() ? 0 : 1);
        if (isInstalling() || position.getIndex() < leastIndex) {
            return false;
        }
        StoredSnapshot snapshot = StoredSnapshot.of(directory, position);
        if (!Files.exists(GroupFiles.snapshots(directory))) {
            Files.createDirectory(GroupFiles.snapshots(directory));
            DataDirectory.sync(directory);
        }
        snapshot.take(draft, digest);
        promises.orStop(() -> promises.watermark().keepSnapshot(position.getIndex()));
        latest = describe(snapshot, digest);
        schedule.noteFile(Files.size(snapshot.file()));
        snapshot.deleteOthers();
        return true;
    }

    /// Waits until no thread writes to the directory.
    void close() {
        isClosed = true;
        Thread last = writer;
        if (last != null) {
            Uninterruptibles.joinUninterruptibly(last);
        }
    }

    @Override
    public void init(RaftStorage storage) {
    }

    @Override
    public void format() {
    }

    @Override
    public void cleanupOldSnapshots(SnapshotRetentionPolicy policy) {
    }
}
