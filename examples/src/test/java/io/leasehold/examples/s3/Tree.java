package io.leasehold.examples.s3;

import com.google.common.hash.Hashing;
import com.google.common.io.MoreFiles;
import io.leasehold.examples.s3.protocol.UriText;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;

/// A directory of random files with awkward names.
record Tree(Path root, Map<String, String> checksums) {
    private static final List<String> NAMES = List.of("plain", "with space", "a+b", "this&that", "café crème", "Ångström + ñ & ü",
            "100%25 <sure>", "it's=\"so\"", "why?#not", "日本語");

    /// Has `files` in all: an empty one, one of `largeBytes`, over a page of keys in one directory, and the rest in nested ones.
    static Tree create(Path root, int files, long largeBytes) throws IOException {
        SplittableRandom random = new SplittableRandom(files);
        Files.createDirectories(root);
        write(root, "empty", 0, random);
        write(root, "large é+&.bin", largeBytes, random);
        for (int i = 2; i < files; i++) {
            String directory = i % 2 == 0 ? "flat dir+é" : NAMES.get(i % 7) + "/" + NAMES.get(i % 3);
            write(root, directory + "/" + NAMES.get(i / 2 % NAMES.size()) + " " + i,
                    random.nextInt(i % 100 == 3 ? 600_000 : 8_000), random);
        }
        return read(root);
    }

    static Tree read(Path root) throws IOException {
        Map<String, String> checksums = new TreeMap<>();
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                checksums.put(root.toUri().relativize(file.toUri()).getPath(),
                        MoreFiles.asByteSource(file).hash(Hashing.sha256()).toString());
            }
        }
        return new Tree(root, checksums);
    }

    private static void write(Path root, String name, long sizeBytes, SplittableRandom random) throws IOException {
        // A URI gives the name its bytes in UTF-8, whatever the locale of this JVM.
        Path file = Path.of(URI.create(root.toUri() + UriText.encodePath(name)));
        Files.createDirectories(file.getParent());
        try (OutputStream out = Files.newOutputStream(file)) {
            for (long left = sizeBytes; left > 0; left -= 1 << 20) {
                byte[] bytes = new byte[(int) Math.min(left, 1 << 20)];
                random.nextBytes(bytes);
                out.write(bytes);
            }
        }
    }
}
