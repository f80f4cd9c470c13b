package io.leasehold.tools;

import com.google.common.base.Preconditions;
import com.google.common.collect.ImmutableMap;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.StructureInfo;
import io.leasehold.tools.dump.Dumper;
import io.leasehold.tools.dump.Restorer;
import io.leasehold.tools.types.Item;
import io.leasehold.tools.types.Progress;
import io.leasehold.tools.types.Types;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The commands that copy structures into a file and back.
final class DumpCommands {
    private static final Path STANDARD_OUTPUT = Path.of("/dev/stdout");

    private DumpCommands() {
    }

    @Command(name = "dump", mixinStandardHelpOptions = true,
            description = {"Writes structures to a file, with their times to live. It leaves out objects.",
                "Clients may go on meanwhile, but the file is then no snapshot of one moment."})
    static int dump(@Mixin Client io, @Parameters(index = "0", paramLabel = "FILE") Path file,
            @Parameters(index = "1..*", arity = "0..*", paramLabel = "NAME", description = "default: all; a 0.1.0 node cannot list them")
            @Nullable List<String> names,
            @Option(names = "--force", description = "replaces the file if it exists") boolean replaces)
            throws IOException, InterruptedException {
        Preconditions.checkArgument(!file.toString().equals("-"), "give a file; for a pipe, write /dev/stdout");
        Preconditions.checkArgument(replaces || !Files.isRegularFile(file) || Files.size(file) == 0,
                "%s exists; add --force to replace it", file);
        boolean isOutput = Files.exists(file) && Files.exists(STANDARD_OUTPUT) && Files.isSameFile(file, STANDARD_OUTPUT);
        return io.run(client -> {
            List<Item.Structure> structures = names == null ? all(io, client)
                    : names.stream().flatMap(name -> withParts(client, Client.require(client, name))).distinct().toList();
            Progress progress = new Progress(io::note, System::nanoTime);
            new Dumper(client, InstantSource.system(), progress).write(structures, file);
            if (isOutput) {
                // A summary in JSON would damage the dump.
                io.note(progress.summary());
                return ExitStatus.OK;
            }
            return finish(io, progress);
        });
    }

    private static Stream<Item.Structure> withParts(Leasehold client, StructureInfo info) {
        Preconditions.checkArgument(info.parts().isEmpty() || !client.session().isOfCluster(),
                "a dump cannot hold the %s, whose parts lie on the single nodes of a cluster", info);
        return Stream.concat(Stream.of(info), info.parts().stream().map(part -> Client.require(client, part)))
                .map(one -> Types.of(one).orElseThrow(() -> new IllegalArgumentException("a dump cannot hold the " + one)));
    }

    private static List<Item.Structure> all(Client io, Leasehold client) {
        List<StructureInfo> all;
        try {
            all = client.list();
        } catch (UnsupportedOperationException e) {
            throw new IllegalArgumentException(e.getMessage() + "; name the structures after the file", e);
        }
        all.stream().filter(info -> info.type().equals("other")).forEach(info -> io.note("leaves out '" + info.name()
                + "', which is no structure; if it is part of a cluster's, give all nodes of the cluster"));
        all.stream().filter(info -> Types.of(info).isEmpty() && !List.of("other", "lock").contains(info.type()))
                .forEach(info -> io.note("leaves out the " + info + ", because a dump cannot hold it;"
                        + " back up the nodes' data directories"));
        return all.stream().flatMap(info -> Types.of(info).stream()).toList();
    }

    @Command(name = "restore", mixinStandardHelpOptions = true,
            description = {"Creates the structures of a dump.",
                "It first checks the whole file, and that none of the names exists."})
    static int restore(@Mixin Client io, @Parameters(paramLabel = "FILE") Path file,
            @Option(names = "--replicas", paramLabel = "N", description = "0 makes all volatile (default: as they were)")
            @Nullable Integer replicas,
            @Option(names = "--replace", description = "destroys the structures that have the same names") boolean replaces)
            throws IOException, InterruptedException {
        Preconditions.checkArgument(replicas == null || replicas >= 0, "--replicas %s is negative", replicas);
        Preconditions.checkArgument(!file.toString().equals("-"), "give a file; for a pipe, write /dev/stdin");
        return io.run(client -> {
            Progress progress = new Progress(io::note, System::nanoTime);
            new Restorer(client, InstantSource.system(), progress, Optional.ofNullable(replicas), replaces).read(file);
            return finish(io, progress);
        });
    }

    private static ExitStatus finish(Client io, Progress progress) {
        io.note(progress.summary());
        io.printAfterChange(ImmutableMap.of("structures", progress.structures(), "items", progress.items(),
                "expired", progress.expired()), 0);
        return ExitStatus.OK;
    }
}
