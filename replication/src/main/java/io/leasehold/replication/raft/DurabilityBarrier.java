package io.leasehold.replication.raft;

import io.leasehold.replication.disk.Watermark;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedByInterruptException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorageMetadataFile;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.util.function.CheckedRunnable;
import org.jspecify.annotations.Nullable;

/// Ties a replica's [Watermark] to the steps of Ratis. A method whose write fails stops the node, and throws [UncheckedIOException].
/// Thread-safe.
final class DurabilityBarrier implements StateMachine.DataApi {
    private final Watermark watermark;
    private final RaftStorageMetadataFile votes;
    private final Activity activity;
    private final Consumer<Throwable> onFailure;
    private volatile long flushingIndex = -1;
    private volatile @Nullable Thread logThread;
    private final AtomicLong inheritedIndex;

    DurabilityBarrier(Watermark watermark, RaftStorageMetadataFile votes, Activity activity, Consumer<Throwable> onFailure) {
        this.watermark = watermark;
        this.votes = votes;
        this.activity = activity;
        this.onFailure = onFailure;
        inheritedIndex = new AtomicLong(watermark.index());
    }

    Watermark watermark() {
        return watermark;
    }

    /// Runs a step without which the replica cannot go on.
    void orStop(CheckedRunnable<IOException> step) {
        try {
            step.run();
        } catch (ClosedByInterruptException e) {
            // Ratis interrupts its senders when it ceases to lead.
            throw new UncheckedIOException(e);
        } catch (IOException e) {
            onFailure.accept(e);
            throw new UncheckedIOException(e);
        }
    }

    /// The thread of the log calls this before each sync, so no entry counts before the name of its file is durable.
    @Override
    public CompletableFuture<Void> flush(long index) {
        flushingIndex = index;
        logThread = Thread.currentThread();
        activity.note();
        try {
            watermark.beforeFlush();
            return CompletableFuture.completedFuture(null);
        } catch (IOException e) {
            // Ratis then fails the log, and tells the replica.
            return CompletableFuture.failedFuture(e);
        }
    }

    /// Ratis calls this before it queues the truncation.
    @Override
    public CompletableFuture<Void> truncate(long index) {
        flushingIndex = -1;
        inheritedIndex.accumulateAndGet(index - 1, Math::min);
        orStop(() -> watermark.beforeTruncation(index));
        return CompletableFuture.completedFuture(null);
    }

    /// Whether the caller is the thread that syncs the log.
    boolean isLogThread() {
        return Thread.currentThread().equals(logThread);
    }

    /// Whether the log has had the entry that is now at `index` since before the replica started.
    boolean isInherited(long index) {
        return index <= inheritedIndex.get();
    }

    /// Precedes the removal of the whole log.
    void beforeInstall() throws IOException {
        inheritedIndex.set(-1);
        watermark.sync();
    }

    /// The last entry that the log has begun to sync.
    long flushingIndex() {
        return flushingIndex;
    }

    /// The term that Ratis has written to its file.
    long storedTerm() {
        try {
            return votes.getMetadata().getTerm();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Makes the stored term and vote durable.
    ///
    /// @throws IllegalStateException if that term is earlier than `term`, as when Ratis is still writing it or has failed to
    void keepTerm(long term) {
        if (storedTerm() < term) {
            throw new IllegalStateException("term " + term + " is not stored yet");
        }
        orStop(() -> watermark.keepVote(votes));
    }

    /// Precedes the acknowledgement of entries. A former leader may have had them already, and not synced them yet. They are of an earlier
    /// term then, so they count only together with a later entry.
    void afterAppend(TermIndex last, long flushedIndex) {
        if (last.getIndex() <= flushedIndex) {
            watermark.afterTruncation();
            orStop(() -> watermark.raise(last));
        }
    }

    /// Precedes the use of a committed entry.
    void beforeApply(TermIndex entry) {
        keepTerm(0);
        orStop(() -> watermark.raise(entry));
    }

    void keepMembers(long index) {
        orStop(() -> watermark.keepMembers(index));
    }

    void expectMembers(LogEntryProto members) {
        orStop(() -> watermark.expectMembers(members.toByteArray()));
    }

    /// Follows a snapshot from the leader, whose name is durable.
    void afterInstall(TermIndex position) throws IOException {
        flushingIndex = -1;
        watermark.raise(position);
        watermark.keepSnapshot(position.getIndex());
    }
}
