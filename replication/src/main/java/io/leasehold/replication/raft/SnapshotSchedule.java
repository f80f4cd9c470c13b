package io.leasehold.replication.raft;

/// Decides when a replica writes a snapshot, and how much of its log it keeps. Thread-safe.
///
/// A snapshot is due when it would free half as much as it takes: the log, and what has been deleted since the last one. The old
/// snapshot, the new one and the log then take 2.5 times the data, which leaves another half for what is logged during the writing.
final class SnapshotSchedule {
    private static final long GARBAGE_BYTES_MIN = 2L * RatisSettings.SEGMENT_BYTES;
    /// Replaying an entry takes about as long as loading so many bytes more.
    private static final int ENTRY_BYTES = 256;
    /// A follower that lags by so few entries needs no snapshot, unless they are longer than a segment.
    private static final int KEPT_ENTRIES_MAX = 16;

    /// The lengths of the last entries, by their indices.
    private final int[] recentBytes = new int[KEPT_ENTRIES_MAX];
    private long lastIndex;
    /// What has been logged since the state was last captured.
    private long logBytes;
    /// What was logged between the last two captures.
    private long coveredBytes;
    /// The state's own estimate of its size at the last capture. Only its proportion to a later estimate counts.
    private long capturedBytes;
    private long fileBytes;

    synchronized void noteEntry(long index, int bytes) {
        lastIndex = index;
        recentBytes[Math.floorMod(index, KEPT_ENTRIES_MAX)] = bytes;
        logBytes += (long) ENTRY_BYTES + bytes;
    }

    /// Starts to count anew, so that a snapshot which fails is not repeated at once.
    synchronized void noteCapture(long stateBytes) {
        coveredBytes = logBytes;
        logBytes = 0;
        capturedBytes = stateBytes;
    }

    synchronized void noteCancellation() {
        logBytes += coveredBytes;
        coveredBytes = 0;
    }

    synchronized void noteFile(long bytes) {
        fileBytes = bytes;
        coveredBytes = 0;
    }

    /// How far a snapshot is overdue; negative if it is not due.
    synchronized long excessBytes(long stateBytes) {
        long liveBytes = stateBytes >= capturedBytes ? fileBytes : (long) ((double) fileBytes * stateBytes / capturedBytes);
        return logBytes + (fileBytes - liveBytes) - Math.max(GARBAGE_BYTES_MIN, liveBytes / 2);
    }

    /// Whether so much has been logged that a snapshot before a stop would shorten the next start noticeably.
    synchronized boolean paysAtStop() {
        return logBytes >= Math.max(RatisSettings.SEGMENT_BYTES, fileBytes / 16);
    }

    /// Whether the log has used up its share of the disk before the snapshot that replaces it is written.
    synchronized boolean isOutrun() {
        return logBytes > RatisSettings.SEGMENT_BYTES && coveredBytes + logBytes > Math.max(fileBytes, capturedBytes);
    }

    /// The last entry that may go, now that a snapshot reaches up to `snapshotIndex`.
    synchronized long purgeIndex(long snapshotIndex) {
        long index = Math.max(lastIndex, snapshotIndex);
        long keptBytes = 0;
        for (int kept = 0; kept < KEPT_ENTRIES_MAX && keptBytes < RatisSettings.SEGMENT_BYTES; kept++) {
            keptBytes += recentBytes[Math.floorMod(index--, KEPT_ENTRIES_MAX)];
        }
        return Math.min(index, snapshotIndex);
    }
}
