package io.leasehold.trials.rehearsal;

import com.google.common.base.Ascii;
import com.google.common.base.Splitter;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// The values of the structure with this name. Thread-safe.
record Values(String name) {
    /// No two writes of a process have the same, so a value from another structure or run shows at once.
    private static final AtomicLong VERSIONS = new AtomicLong();

    static long nextVersion() {
        return VERSIONS.incrementAndGet();
    }

    /// A value that names its structure, its key and its version. A few are long.
    String text(int key, long version, RandomGenerator random) {
        int draw = random.nextInt(400);
        return text(key, version, draw == 0 ? random.nextInt(1_000_000) : random.nextInt(draw < 20 ? 30_000 : 100));
    }

    String text(int key, long version, int length) {
        return name + "|" + key + "|" + version + "|" + length + "|" + String.valueOf((char) ('a' + version % 26)).repeat(length);
    }

    /// The version of a [#text].
    long versionOf(int key, @Nullable String text) {
        if (text == null) {
            return Register.ABSENT;
        }
        List<String> parts = Splitter.on('|').limit(5).splitToList(text);
        if (parts.size() < 5 || !text.equals(text(key, Long.parseLong(parts.get(2)), Integer.parseInt(parts.get(3))))) {
            throw new AssertionError("key " + key + " has a foreign or damaged value: " + Ascii.truncate(text, 80, "..."));
        }
        return Long.parseLong(parts.get(2));
    }
}
