package io.leasehold.trials.driver;

/// What a lock protects: it refuses a lower token than it has seen. Thread-safe.
public final class FencedResource {
    private long highest;

    public synchronized long highest() {
        return highest;
    }

    /// Returns whether it has accepted the write.
    public synchronized boolean write(long token) {
        highest = Math.max(highest, token);
        return token == highest;
    }

    /// Fails unless a token exceeds what the resource had seen before its lock was asked for.
    public static void requireGrowth(long before, long token) {
        if (token <= before) {
            throw new AssertionError("the lock has given token " + token + " after " + before);
        }
    }

    /// The failure for a refused write, after which its client still takes itself for the holder.
    public AssertionError twoHolders(long token) {
        return new AssertionError("the lock has two holders, with the tokens " + token + " and " + highest());
    }
}
