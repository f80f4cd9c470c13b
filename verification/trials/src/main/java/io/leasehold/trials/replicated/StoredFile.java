package io.leasehold.trials.replicated;

import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// The kinds of file that a replica must not lose.
enum StoredFile {
    OPEN_SEGMENT("current", "log_inprogress_\\d+"),
    FULL_SEGMENT("current", "log_\\d+-\\d+"),
    VOTE("current", "raft-meta"),
    MEMBERS("current", "raft-meta\\.conf"),
    SNAPSHOT("sm", "snapshot\\.\\d+_\\d+"),
    DIGEST("sm", "snapshot\\.\\d+_\\d+\\.md5"),
    WATERMARK("../../watermarks", "%d");

    private final String directory;
    /// A regular expression, in which `%d` stands for the number of the group.
    private final String name;

    StoredFile(String directory, String name) {
        this.directory = directory;
        this.name = name;
    }

    /// The files of this kind that belong to the directory of a group, whose node may be running.
    List<Path> in(Path group) {
        Path parent = group.resolve(directory).normalize();
        String number = String.valueOf(UUID.fromString(group.getFileName().toString()).getLeastSignificantBits());
        String[] names = parent.toFile().list();
        return names == null ? List.of()
                : Stream.of(names).filter(one -> one.matches(name.replace("%d", number))).sorted().map(parent::resolve).toList();
    }

    /// The one of them that was written last.
    Path newestIn(Path group) {
        return Collections.max(in(group), Comparator.comparingLong(file -> file.toFile().lastModified()));
    }

    /// The index at which the log of a group begins; 0 if it has none.
    static long firstSegmentStart(Path group) {
        return segmentStarts(group).min().orElse(0);
    }

    /// The index at which the last segment begins; 0 if there is none.
    static long lastSegmentStart(Path group) {
        return segmentStarts(group).max().orElse(0);
    }

    private static LongStream segmentStarts(Path group) {
        return Stream.of(OPEN_SEGMENT, FULL_SEGMENT).flatMap(kind -> kind.in(group).stream())
                .mapToLong(file -> Long.parseLong(file.getFileName().toString().replaceAll("^\\D+|-\\d+$", "")));
    }
}
