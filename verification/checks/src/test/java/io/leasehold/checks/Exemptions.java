package io.leasehold.checks;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;

/// Tells new files from released ones, which are exempt from static analysis.
final class Exemptions {
    private Exemptions() {
    }

    static List<String> listed() throws IOException {
        return Files.readAllLines(Project.MODULE.resolve("lint-exempt.txt"));
    }

    /// Returns those of the `present` files that are neither `listed` nor a listed file that has moved within its module.
    /// Where more files could be the moved ones than have left their paths, all of them count as new.
    static List<SourceFile> newFiles(List<String> listed, List<String> present) {
        List<SourceFile> arrived = difference(present, listed);
        Multiset<String> arrivals = identities(arrived);
        Multiset<String> departures = identities(difference(listed, present));
        return arrived.stream().filter(file -> arrivals.count(file.identity()) > departures.count(file.identity())).toList();
    }

    private static List<SourceFile> difference(List<String> paths, List<String> without) {
        return SourceFile.among(paths.stream().filter(path -> !without.contains(path)).toList());
    }

    private static Multiset<String> identities(List<SourceFile> files) {
        return HashMultiset.create(files.stream().map(SourceFile::identity).toList());
    }
}
