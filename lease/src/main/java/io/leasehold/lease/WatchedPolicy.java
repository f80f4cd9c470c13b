package io.leasehold.lease;

import io.leasehold.rdma.text.FileWatch;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;

/// A [PolicyFile] that follows its file until it is closed. A change takes effect within about two seconds. If the changed file is bad,
/// the previous policy stays, and one warning is logged. Thread-safe.
public final class WatchedPolicy implements AccessPolicy, AutoCloseable {
    private final FileWatch watch = new FileWatch();
    private volatile PolicyFile current;

    private WatchedPolicy(PolicyFile first) {
        current = first;
    }

    /// Reads a file, with the failures of [PolicyFile#read], and starts to watch it.
    public static WatchedPolicy of(Path file) {
        WatchedPolicy policy = new WatchedPolicy(PolicyFile.read(file));
        policy.watch.add("policy", List.of(file), () -> {
            PolicyFile next = PolicyFile.read(file);
            return () -> policy.current = next;
        });
        policy.watch.start();
        return policy;
    }

    /// Takes up a changed file at once.
    ///
    /// @return whether the file is in effect; the log says why not
    public boolean reload() {
        return watch.reload();
    }

    @Override
    public boolean allows(String principal, Target target, Set<AccessRight> rights) {
        return current.allows(principal, target, rights);
    }

    @Override
    public boolean allowsDestroying(String principal, Target target) {
        return current.allowsDestroying(principal, target);
    }

    @Override
    public boolean isConcurrent() {
        return true;
    }

    @Override
    public Quota quota(String principal) {
        return current.quota(principal);
    }

    /// Stops watching. The last policy stays in effect.
    @Override
    public void close() {
        watch.close();
    }
}
