package io.leasehold.rdma;

import io.leasehold.rdma.text.WordFile;
import java.nio.file.Path;
import java.util.Locale;
import java.util.function.BiConsumer;

/// The syntax of a token file, whose lines are `PRINCIPAL TOKEN` or `PRINCIPAL sha256:DIGEST`. No message quotes the file.
final class TokenFile {
    private static final String DIGEST_PREFIX = "sha256:";

    private TokenFile() {
    }

    /// Passes each principal with its token to `tokens`, or with its digest in lower case to `digests`.
    ///
    /// @throws IllegalArgumentException with file and line, if a line is malformed or a consumer throws one
    static void read(Path file, BiConsumer<String, String> tokens, BiConsumer<String, String> digests) {
        WordFile.read(file, "lines of a principal and a token", words -> {
            if (words.size() != 2) {
                throw new IllegalArgumentException("expected a principal and a token");
            }
            if (words.getLast().startsWith(DIGEST_PREFIX)) {
                digests.accept(words.getFirst(), words.getLast().substring(DIGEST_PREFIX.length()).toLowerCase(Locale.ROOT));
            } else {
                tokens.accept(words.getFirst(), words.getLast());
            }
        });
    }
}
