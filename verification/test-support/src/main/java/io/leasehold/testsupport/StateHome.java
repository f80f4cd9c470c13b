package io.leasehold.testsupport;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/// Where the nodes that this JVM starts remember their clusters. [Ports] gives out no port twice, so no test finds another's file.
final class StateHome {
    static final Path DIRECTORY = create();

    private StateHome() {
    }

    private static Path create() {
        try {
            Path directory = Files.createTempDirectory("leasehold-state");
            Runtime.getRuntime().addShutdownHook(new Thread(() -> delete(directory)));
            return directory;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void delete(Path directory) {
        try (Stream<Path> files = Files.walk(directory)) {
            files.sorted(Comparator.reverseOrder()).map(Path::toFile).forEach(File::delete);
        } catch (IOException | UncheckedIOException _) {
            // A node that outlives this JVM is still writing there.
        }
    }
}
