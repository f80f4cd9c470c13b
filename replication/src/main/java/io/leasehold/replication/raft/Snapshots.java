package io.leasehold.replication.raft;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.replication.disk.DataDirectory;
import io.leasehold.replication.disk.GroupFiles;
import io.leasehold.replication.disk.SnapshotFile;
import io.leasehold.replication.state.Image;
import io.leasehold.replication.state.Machine;
import java.io.File;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.util.FileUtils;
import org.apache.ratis.util.MD5FileUtil;
import org.jspecify.annotations.Nullable;

/// The snapshots of one replica, which a thread of their own writes while entries are applied. Thread-safe.
///
/// One is due when the log since the last is as long as that was. Disk use and the time of a restart are thus linear in the data.
final class Snapshots {
    private static final System.Logger LOG = System.getLogger(Snapshots.class.getName());
    private static final long LOG_BYTES_MIN = 2L * Settings.SEGMENT_BYTES;
    /// Replaying an entry takes about as long as loading so many bytes more.
    private static final int ENTRY_BYTES = 256;

    private final Path directory;
    private final Path draft;
    private final SimpleStateMachineStorage storage = new SimpleStateMachineStorage();
    private final AtomicLong logBytes = new AtomicLong();
    private volatile long snapshotBytes;
    private volatile @Nullable Thread writer;
    private volatile @Nullable Written written;
    private volatile boolean isClosed;

    private record Written(TermIndex position, MD5Hash digest) {
    }

    /// @param directory of the group
    Snapshots(Path directory) {
        this.directory = directory;
        draft = directory.resolve(SnapshotFile.DRAFT);
    }

    SimpleStateMachineStorage storage() {
        return storage;
    }

    /// Loads the latest snapshot, and returns its position; `null` if there is none.
    @Nullable TermIndex load(Machine machine) throws IOException {
        SingleFileSnapshotInfo latest = storage.loadLatestSnapshot();
        if (latest == null) {
            return null;
        }
        Path file = latest.getFile().getPath();
        SnapshotFile.read(file, machine::load);
        snapshotBytes = Files.size(file);
        logBytes.set(0);
        return latest.getTermIndex();
    }

    void syncReceived() throws IOException {
        GroupFiles.syncReceived(directory);
    }

    void noteEntry(int bytes) {
        logBytes.addAndGet((long) ENTRY_BYTES + bytes);
    }

    boolean isDue() {
        Thread last = writer;
        return (last == null || !last.isAlive()) && written == null && logBytes.get() >= Math.max(LOG_BYTES_MIN, snapshotBytes);
    }

    boolean isWritten() {
        return written != null;
    }

    void start(Image image, TermIndex position) {
        long coveredBytes = logBytes.getAndSet(0);
        writer = Thread.ofPlatform().daemon().name("leasehold-snapshot").start(() -> {
            try {
                SnapshotFile.write(draft, records -> image.writeTo(record -> {
                    if (isClosed) {
                        throw new CancellationException("the replica is closing");
                    }
                    records.accept(record);
                }));
                written = new Written(position, MD5FileUtil.computeMd5ForFile(draft.toFile()));
            } catch (CancellationException _) {
                logBytes.addAndGet(coveredBytes);
            } catch (IOException | RuntimeException | Error e) {
                LOG.log(Level.WARNING, "could not write {0}, so the log goes on growing: {1}", draft, e);
            } finally {
                image.release();
                if (written == null) {
                    FileUtils.deletePathQuietly(draft);
                }
            }
        });
    }

    /// Puts the written snapshot in place, and returns its index; -1 if there is none, or a newer one has come from the leader.
    long publish() throws IOException {
        Written ready = written;
        try {
            SingleFileSnapshotInfo latest = storage.getLatestSnapshot();
            if (ready == null || (latest != null && latest.getIndex() >= ready.position.getIndex())) {
                return RaftLog.INVALID_LOG_INDEX;
            }
            File file = storage.getSnapshotFile(ready.position.getTerm(), ready.position.getIndex());
            MD5FileUtil.saveMD5File(file, ready.digest);
            Files.move(draft, file.toPath(), StandardCopyOption.ATOMIC_MOVE);
            DataDirectory.sync(file.getParentFile().toPath());
            snapshotBytes = file.length();
            storage.updateLatestSnapshot(new SingleFileSnapshotInfo(new FileInfo(file.toPath(), ready.digest), ready.position));
            return ready.position.getIndex();
        } finally {
            if (ready != null) {
                Files.deleteIfExists(draft);
                written = null;
            }
        }
    }

    /// Waits until no thread writes to the directory.
    void close() {
        isClosed = true;
        Thread last = writer;
        if (last != null) {
            Uninterruptibles.joinUninterruptibly(last);
        }
    }
}
