package io.leasehold.trials.rehearsal;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The model of whatever has a value for each key. A read may return what a write has stored that no other write has replaced before the
/// read began. A value is a number that only one write has, or [#ABSENT]. Thread-safe.
final class Register {
    static final long ABSENT = 0;
    private static final int WRITES_SHOWN = 8;

    private final List<Upheaval> upheavals;
    private final ListMultimap<Integer, Version> versions = ArrayListMultimap.create();

    /// @param isLoad whether a loader has read it from elsewhere, which replaces nothing
    private record Version(long value, Change change, boolean isLoad) {
    }

    /// @param lagNanos how long before its beginning the writes of other users must have ended for it to see them
    /// @param own its own write, whose result it must not return
    record Read(int user, long begin, long end, long lagNanos, @Nullable Change own) {
    }

    Register(List<Upheaval> upheavals) {
        this.upheavals = upheavals;
    }

    /// Comes before the write.
    synchronized Change write(int user, Map<Integer, Long> values) {
        Change change = new Change(user);
        values.forEach((key, value) -> versions.put(key, new Version(value, change, false)));
        return change;
    }

    /// Comes when a loader begins, so a write that begins later replaces its value.
    synchronized void load(int user, int key, long value) {
        Change change = new Change(user);
        change.span.finish();
        versions.put(key, new Version(value, change, true));
    }

    /// @throws AssertionError unless the read may have returned `value`
    synchronized void check(int key, long value, Read read) {
        if (!isPossible(versions.get(key), value, read)) {
            List<Version> all = versions.get(key);
            throw new AssertionError("user " + read.user + " has read " + (value == ABSENT ? "nothing" : "version " + value) + " at key "
                    + key + " from " + Span.seconds(read.begin) + " to " + Span.seconds(read.end) + Stream.concat(
                            all.stream().filter(version -> version.value == value && value != ABSENT).limit(WRITES_SHOWN),
                            all.reversed().stream().filter(version -> version.change.mayHaveHappened()).limit(WRITES_SHOWN))
                    .map(version -> "\n    " + version).collect(Collectors.joining()));
        }
    }

    private boolean isPossible(List<Version> all, long value, Read read) {
        // Whatever had ended before this time has been replaced.
        long horizon = -1;
        for (Version version : all) {
            long lagNanos = version.change.author == read.user ? 0 : read.lagNanos;
            if (!version.isLoad && version.change.span.end() < read.begin - lagNanos) {
                horizon = Math.max(horizon, version.change.span.begin);
            }
        }
        for (Upheaval upheaval : upheavals) {
            if (upheaval.isComplete() && upheaval.span.end() < read.begin - read.lagNanos) {
                horizon = Math.max(horizon, upheaval.span.begin);
            }
        }
        for (Version version : all) {
            if (version.value == value && version.change.mayHaveHappened() && !version.change.equals(read.own)
                    && version.change.span.begin <= read.end && version.change.span.end() >= horizon) {
                return true;
            }
        }
        for (Upheaval upheaval : upheavals) {
            if (upheaval.span.begin <= read.end && upheaval.span.end() >= horizon && mayLeave(upheaval, all, value, read)) {
                return true;
            }
        }
        return value == ABSENT && horizon < 0;
    }

    private boolean mayLeave(Upheaval upheaval, List<Version> all, long value, Read read) {
        Span source = upheaval.source;
        return (value == ABSENT && (source == null || !upheaval.isComplete() || upheaval.span.end() >= read.begin - read.lagNanos))
                || (source != null && isPossible(all, value, new Read(read.user, source.begin, source.end(), 0, read.own)));
    }
}
