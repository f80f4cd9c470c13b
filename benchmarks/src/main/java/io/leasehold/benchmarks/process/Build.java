package io.leasehold.benchmarks.process;

import com.google.common.base.Splitter;
import io.leasehold.lease.NodeMain;
import io.leasehold.testsupport.Jvm;
import java.io.File;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A build of Leasehold whose nodes and clients a benchmark measures.
///
/// @param archive the folder of an unpacked archive; without one, nodes run from this JVM's class path and have no AOT cache
public record Build(@Nullable Path archive) {
    /// That of this checkout, which `bin/leasehold bench` packages first.
    public static final Build OWN = new Build(Optional.ofNullable(System.getProperty("leasehold.bench.archive")).map(Path::of)
            .orElse(null));
    /// The launcher's options, for a node that it cannot start.
    public static final List<String> NODE_OPTIONS = List.of("-XX:FreqInlineSize=60", "-XX:InlineSmallCode=500");

    private static final Pattern LIBRARY = Pattern.compile("/(rdma-core|lease|structures|replication)/target/[^/]*$");

    /// Whether the folder has what an archive has.
    public boolean isComplete() {
        return archive == null || Files.isExecutable(archive.resolve("bin/leasehold"));
    }

    /// The command `node`, without arguments.
    public Jvm node() {
        return archive == null ? Jvm.of(NodeMain.class).options(NODE_OPTIONS) : Jvm.launchedBy(archive.resolve("bin/leasehold"), "node");
    }

    /// The same with the benchmarks' own types of replicated objects.
    public Jvm nodeWithObjectTypes() {
        URI classes = URI.create(Build.class.getProtectionDomain().getCodeSource().getLocation().toString());
        return archive == null ? node() : node().classPath(Path.of(classes).toString());
    }

    /// The benchmarks' class path, with this build's library.
    public String clientClassPath() {
        return archive == null || equals(OWN) ? Jvm.CLASS_PATH : Stream.concat(Stream.of(archive.resolve("lib/*").toString()),
                Splitter.on(File.pathSeparator).splitToStream(Jvm.CLASS_PATH).filter(entry -> !LIBRARY.matcher(entry).find()))
                .collect(Collectors.joining(File.pathSeparator));
    }
}
