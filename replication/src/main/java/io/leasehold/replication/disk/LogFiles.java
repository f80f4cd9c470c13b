package io.leasehold.replication.disk;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The part of a group's log that continues its snapshot without a gap, and the repairs after which Ratis finds only that.
///
/// Ratis neither orders nor syncs its changes to these files. A power cut may therefore leave any mixture of old and new beyond the
/// watermark, and of files that the snapshot has replaced.
final class LogFiles {
    private static final System.Logger LOG = System.getLogger(LogFiles.class.getName());

    private final Path group;
    private final Mark mark;
    private final int members;
    private final List<GroupCheck.Repair> repairs = new ArrayList<>();
    private final List<LogSegment.Name> used = new ArrayList<>();
    private long lastTerm;
    /// The index of the first entry that is not there.
    private long next;
    private boolean hasMembers;
    private @Nullable Tail tail;
    private @Nullable Damage gap;

    /// The segment in which the log ends, before its name says.
    private record Tail(Path file, LogSegment segment) {
    }

    /// Reads the log from index `from` on.
    ///
    /// @param members the checksum of an entry to look for
    LogFiles(Path group, long from, Mark mark, int members) throws IOException {
        this(group, list(group), from, mark, members);
    }

    /// @param names what [#list] has returned after `mark` was taken
    LogFiles(Path group, List<LogSegment.Name> names, long from, Mark mark, int members) throws IOException {
        this.group = group;
        this.mark = mark;
        this.members = members;
        next = from;
        long first = names.stream().mapToLong(LogSegment.Name::first).filter(index -> index <= from).max().orElse(from);
        for (LogSegment.Name name : names) {
            if (tail == null && name.first() == (next == from ? first : next) && name.last() >= next) {
                follow(name);
            } else {
                repairs.add(() -> Files.delete(name.file()));
            }
        }
    }

    /// The segments by their first index. Of those that share it, the longest closed one comes first.
    static List<LogSegment.Name> list(Path group) throws IOException {
        return DataDirectory.list(GroupFiles.current(group)).stream().flatMap(file -> LogSegment.Name.of(file).stream())
                .sorted(Comparator.comparingLong(LogSegment.Name::first).thenComparingLong(name -> name.isOpen() ? 1 : -name.last()))
                .toList();
    }

    /// A group that runs renames a segment when it closes or truncates it, under large writes more often than a scrub reads the log.
    private void follow(LogSegment.Name listed) throws IOException {
        try {
            add(listed);
        } catch (NoSuchFileException gone) {
            add(list(group).stream().filter(name -> name.first() == listed.first()).findFirst().orElseThrow(() -> gone));
        }
    }

    private void add(LogSegment.Name name) throws IOException {
        LogSegment segment = new LogSegment(name, next);
        used.add(name);
        long first = next;
        int confirmedBytes = 0;
        for (LogSegment.Stored entry : segment.entries()) {
            if (entry.index() == mark.index && mark.indexTerm != 0 && entry.term() != mark.indexTerm) {
                throw new Damage("the log " + name.file() + " is stale: its entry " + entry.index() + " is of term " + entry.term()
                        + ", and this node has acknowledged one of term " + mark.indexTerm, true);
            }
            hasMembers |= entry.checksum() == members;
            confirmedBytes = entry.index() <= mark.index ? entry.end() : confirmedBytes;
            lastTerm = entry.term();
            next++;
        }
        boolean isWhole = next > name.last();
        if (!isWhole) {
            tail = new Tail(name.file(), segment);
        }
        if (segment.entries().isEmpty()) {
            repairs.add(() -> Files.delete(name.file()));
        } else if (segment.hasGap()) {
            gap = damaged(name.file(), segment.gap());
            Path shorter = isWhole ? name.file().resolveSibling("log_" + first + "-" + name.last())
                    : LogSegment.Name.open(GroupFiles.current(group), first).file();
            repairs.add(() -> dropGap(name, first, shorter));
        } else {
            Path renamed = isWhole ? name.file() : LogSegment.Name.open(GroupFiles.current(group), name.first()).file();
            int from = confirmedBytes;
            int to = segment.end();
            boolean isCut = segment.hasTail() && !isWhole;
            repairs.add(() -> settle(name.file(), from, to, isCut, renamed));
        }
    }

    private static void dropGap(LogSegment.Name name, long first, Path shorter) throws IOException {
        LOG.log(Level.WARNING, "the log {0} is damaged where the snapshot has replaced it; cutting that part off", name.file());
        DataDirectory.replace(shorter, new LogSegment(name, first).withoutGap());
        if (!shorter.equals(name.file())) {
            Files.delete(name.file());
        }
    }

    /// Ratis assumes that all bytes in a file are synced. Those from `from` on may not be, and after a failed sync Linux marks such cached
    /// pages as clean. So this method writes them again.
    private static void settle(Path file, int from, int to, boolean isCut, Path renamed) throws IOException {
        if (isCut) {
            LOG.log(Level.WARNING, "cutting entries that were not completely written off the end of {0}", file);
        }
        if (from < to || Files.size(file) > to) {
            ByteBuffer unconfirmed = ByteBuffer.wrap(Files.readAllBytes(file), from, to - from);
            try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                channel.truncate(to).position(from);
                while (unconfirmed.hasRemaining()) {
                    channel.write(unconfirmed);
                }
            }
            DataDirectory.sync(file);
        }
        if (!renamed.equals(file)) {
            Files.move(file, renamed, StandardCopyOption.ATOMIC_MOVE);
        }
    }

    /// Whether the log and the snapshot have all that the node has acknowledged.
    boolean isComplete() {
        return next > mark.index;
    }

    /// What keeps it from being complete.
    Damage lack() {
        if (tail != null && tail.segment.hasTail()) {
            return damaged(tail.file, tail.segment.end());
        }
        String entries = "the entries " + next + " to " + mark.index + ", which this node has acknowledged";
        return new Damage(tail != null ? "the log " + tail.file + " is shortened or stale: it is missing " + entries
                : "the log file " + LogSegment.Name.open(GroupFiles.current(group), next).file() + " or log_" + next
                        + "-* is missing, with " + entries, true);
    }

    /// Checks that a crash explains whatever follows the last entry.
    ///
    /// @param isMarkExact false if nothing tells what was acknowledged, so that a log may only lack its last entry
    void checkTail(boolean isMarkExact) throws Damage {
        if (tail != null && tail.segment.hasTail()
                && (!tail.segment.isTailHarmless() || (!isMarkExact && tail.segment.hasEntryInTail()))) {
            throw damaged(tail.file, tail.segment.end());
        }
        if (gap != null && !isMarkExact) {
            throw gap;
        }
    }

    private static Damage damaged(Path file, int position) {
        return new Damage("the log " + file + " is damaged at byte " + position, true);
    }

    long lastIndex() {
        return next - 1;
    }

    /// 0 if it has no entry.
    long lastTerm() {
        return lastTerm;
    }

    /// The segments that have its entries, in order.
    List<LogSegment.Name> segments() {
        return used;
    }

    boolean hasMembers() {
        return hasMembers;
    }

    List<GroupCheck.Repair> repairs() {
        return repairs;
    }
}
