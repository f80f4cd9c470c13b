package io.leasehold.checks;

import java.io.IOException;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/// Compiles the releases before the timeouts of a class begin. With an empty cache on a busy machine that takes minutes, and the timeout
/// would then strike in whatever a test does next.
final class ReleasesFirst implements BeforeAllCallback {
    @Override
    public void beforeAll(ExtensionContext context) throws IOException {
        for (Release release : Release.values()) {
            if (release.isInHistory()) {
                release.jar();
            }
        }
    }
}
