package io.leasehold.checks;

import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A Java file of a Maven module.
///
/// @param path relative to the root of the project
/// @param module the directory of its module, likewise
/// @param isMain whether it is main code, as opposed to test code
record SourceFile(Path path, Path module, boolean isMain) {
    /// Hidden directories and build output hold no sources.
    private static final Pattern LAYOUT = Pattern.compile("((?:(?!\\.|target/)[^/]+/)+?)src/(main|test)/java/.+");

    /// Returns those of `paths` that are in a source directory of a module.
    static List<SourceFile> among(List<String> paths) {
        return paths.stream().map(LAYOUT::matcher).filter(Matcher::matches)
                .map(match -> new SourceFile(Path.of(match.group()), Path.of(match.group(1)), match.group(2).equals("main"))).toList();
    }

    /// Returns what stays the same when the file moves to another package, or its module to another folder.
    String identity() {
        return module.getFileName() + (isMain ? " main " : " test ") + path.getFileName();
    }
}
