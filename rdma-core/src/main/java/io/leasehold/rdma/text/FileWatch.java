package io.leasehold.rdma.text;

import io.leasehold.rdma.internal.shared.Threads;
import java.io.IOException;
import java.io.InputStream;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// Keeps settings up to date with their files, of up to 1 MiB each. Thread-safe.
///
/// It compares contents once a second, so it does not matter whether a file is rewritten, renamed into place or reached through a link
/// that changes. It takes up files that were the same twice in a row. If they are bad, it keeps the settings and logs one warning.
public final class FileWatch implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger(FileWatch.class.getName());
    private static final long PERIOD_MILLIS = 1000;
    /// One more than a reader accepts.
    private static final int COMPARED_BYTES_MAX = (1 << 20) + 1;
    private static final String EMPTY = "empty";

    private final List<Subject> subjects = new ArrayList<>();
    private final CountDownLatch closed = new CountDownLatch(1);

    /// Makes a watch without files.
    public FileWatch() {
    }

    /// Adds files that change together, and loads them. The watch ignores all of them if one is missing, or is a pipe, which cannot be read
    /// twice.
    ///
    /// @param what what they hold, for the log
    /// @param reader reads them, and returns the action that puts them into effect; it throws if they are bad
    public synchronized void add(String what, List<Path> files, Supplier<Runnable> reader) {
        if (!files.stream().allMatch(Files::isRegularFile)) {
            LOG.log(Level.INFO, "will not reload the {0}, since not all of {1} are regular files", what, files);
        } else if (!files.isEmpty()) {
            subjects.add(new Subject(what, files.stream().distinct().toList(), reader));
            boolean _ = subjects.getLast().check(true);
        }
    }

    /// Starts to watch on a thread of its own, if there are files.
    public synchronized void start() {
        if (!subjects.isEmpty()) {
            Threads.daemon("leasehold-file-watch").start(this::run);
        }
    }

    private void run() {
        try {
            while (!closed.await(PERIOD_MILLIS, TimeUnit.MILLISECONDS)) {
                poll();
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    synchronized void poll() {
        for (Subject subject : subjects) {
            boolean _ = subject.check(false);
        }
    }

    /// Takes up changed files at once, and logs the cause for each that is bad.
    ///
    /// @return whether all files are in effect
    public synchronized boolean reload() {
        return subjects.stream().map(subject -> subject.check(true)).reduce(true, Boolean::logicalAnd);
    }

    /// Ends the thread, without waiting for it.
    @Override
    public void close() {
        closed.countDown();
    }

    private static final class Subject {
        private final String what;
        private final List<Path> files;
        private final Supplier<Runnable> reader;
        // The digests of the files as they were last seen, put into effect, and complained of.
        private List<String> seen = List.of();
        private List<String> taken = List.of();
        private List<String> refused = List.of();

        Subject(String what, List<Path> files, Supplier<Runnable> reader) {
            this.what = what;
            this.files = files;
            this.reader = reader;
        }

        /// Returns whether the files are in effect. It tries bad ones again, since a certificate may have become valid.
        boolean check(boolean isUrgent) {
            List<String> before = seen;
            seen = digests();
            if (seen.equals(taken)) {
                refused = List.of();
                return true;
            }
            try {
                return (isUrgent || seen.equals(before)) && take(before.isEmpty());
            } catch (RuntimeException e) {
                if (isUrgent || !seen.equals(refused)) {
                    LOG.log(Level.WARNING, "keeps the previous {0}: {1}", what, e.getMessage());
                }
                refused = seen;
                return false;
            }
        }

        private boolean take(boolean isFirst) {
            // A shell empties a file before the command that fills it has even begun.
            if (!isFirst && seen.contains(EMPTY)) {
                throw new IllegalArgumentException(files.get(seen.indexOf(EMPTY)) + " is empty; if that is meant, write a comment into it");
            }
            for (Path file : files) {
                if (!Files.isRegularFile(file)) {
                    throw new IllegalArgumentException(file + " is missing, out of reach, or no regular file");
                }
            }
            Runnable change = reader.get();
            if (!digests().equals(seen)) {
                return false;
            }
            change.run();
            taken = seen;
            refused = List.of();
            LOG.log(isFirst ? Level.DEBUG : Level.INFO, "reloaded the {0} from {1}", what, files);
            return true;
        }

        private List<String> digests() {
            return files.stream().map(file -> Files.isRegularFile(file) ? digest(file) : "missing").toList();
        }

        private static String digest(Path file) {
            try (InputStream in = Files.newInputStream(file)) {
                byte[] bytes = in.readNBytes(COMPARED_BYTES_MAX);
                return bytes.length == 0 ? EMPTY : HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
            } catch (IOException _) {
                // The reader will say why.
                return "unreadable";
            } catch (NoSuchAlgorithmException e) {
                throw new AssertionError("every JDK has SHA-256", e);
            }
        }
    }
}
