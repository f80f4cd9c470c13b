package io.leasehold.testsupport;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// A certificate authority that `openssl` runs, so that tests and benchmarks read the same PEM files as users do.
public final class Certificates {
    private final Path directory;
    private final boolean isIntermediate;

    /// The PEM files of one holder.
    public record Pair(Path certificate, Path key) {
    }

    /// Creates a new authority in a directory of its own below `parent`.
    public Certificates(Path parent) {
        isIntermediate = false;
        try {
            directory = Files.createTempDirectory(parent, "ca");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        openssl("req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -keyout ca.key -out ca.pem",
                "-subj", "/CN=" + directory.getFileName());
    }

    private Certificates(Pair own) throws IOException {
        isIntermediate = true;
        directory = Objects.requireNonNull(own.certificate().getParent());
        Files.copy(own.certificate(), directory.resolve("ca.pem"));
        Files.copy(own.key(), directory.resolve("ca.key"));
    }

    /// Creates an authority below this one, whose certificate follows each that it issues in the same file.
    public Certificates intermediate(int days) {
        try {
            return new Certificates(issueWith("intermediate", "basicConstraints=critical,CA:TRUE", days));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// The authority's own certificate.
    public Path authority() {
        return directory.resolve("ca.pem");
    }

    /// Issues a certificate that is valid for the loopback interface.
    public Pair issue(String commonName) {
        return issue(commonName, "DNS:localhost,IP:127.0.0.1", 2);
    }

    /// Issues a certificate for any hosts and time.
    ///
    /// @param hosts the subject's alternative names, in the notation of `openssl`
    /// @param days negative for a certificate that has expired
    public Pair issue(String commonName, String hosts, int days) {
        return issueWith(commonName, "subjectAltName=" + hosts, days);
    }

    /// Issues a certificate with any extensions, which are lines in the notation of `openssl`.
    public Pair issueWith(String commonName, String extensions, int days) {
        try {
            Path own = Files.createTempDirectory(directory, "holder");
            Files.writeString(own.resolve("extensions"), extensions + "\n");
            openssl("req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout %1$s/key.pem -out %1$s/request"
                    .formatted(own.getFileName()), "-subj", "/CN=" + commonName);
            openssl("x509 -req -CA ca.pem -CAkey ca.key -CAcreateserial -in %1$s/request -extfile %1$s/extensions -out %1$s/certificate.pem"
                    .formatted(own.getFileName()), "-days", String.valueOf(days));
            if (isIntermediate) {
                Files.write(own.resolve("certificate.pem"), Files.readAllBytes(authority()), StandardOpenOption.APPEND);
            }
            return new Pair(own.resolve("certificate.pem"), own.resolve("key.pem"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void openssl(String words, String option, String value) {
        Tier.needsPackage("openssl");
        List<String> command = new ArrayList<>(List.of(("openssl " + words).split(" ", -1)));
        command.addAll(List.of(option, value));
        try {
            Process process = new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true).start();
            String output = new String(process.getInputStream().readAllBytes(), UTF_8);
            if (process.onExit().join().exitValue() != 0) {
                throw new IllegalStateException(command + " failed: " + output);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
