package io.leasehold.rdma.internal.soft;

import java.util.Arrays;

/// Ring wires of which at most one thread polls. Thread-safe.
///
/// A futex has one word, so each wire sleeps on a thread of its own. The first that is busy *leads*. Another busy wire *follows*: its
/// thread parks, and the leader serves its ring too. A client that alternates between two queue pairs thus causes no context switch.
final class RingCrew {
    private static final RingWire[] NONE = {};

    private boolean hasLeader;
    /// Any wire adds itself, and only the leader removes one, so no file is unmapped while the leader reads it.
    private volatile RingWire[] followers = NONE;

    /// Makes `wire` the leader if there is none, and a follower otherwise. Returns whether it leads.
    synchronized boolean join(RingWire wire) {
        if (!hasLeader) {
            hasLeader = true;
            return true;
        }
        RingWire[] more = Arrays.copyOf(followers, followers.length + 1);
        more[more.length - 1] = wire;
        wire.setFollowing(true);
        followers = more;
        return false;
    }

    // Only the leader calls the rest.

    /// Gives each follower a turn, and returns whether one had input.
    boolean serveFollowers(long nowNanos) {
        boolean hadInput = false;
        for (RingWire follower : followers) {
            hadInput |= follower.serveForOwnThread(nowNanos);
            if (follower.needsOwnThread(nowNanos)) {
                dismiss(follower);
            }
        }
        return hadInput;
    }

    boolean hasInput() {
        for (RingWire follower : followers) {
            if (follower.hasInput()) {
                return true;
            }
        }
        return false;
    }

    private synchronized void dismiss(RingWire follower) {
        followers = Arrays.stream(followers).filter(other -> !other.equals(follower)).toArray(RingWire[]::new);
        follower.setFollowing(false);
    }

    /// Gives all followers back to their threads.
    synchronized void resign() {
        for (RingWire follower : followers) {
            follower.setFollowing(false);
        }
        followers = NONE;
        hasLeader = false;
    }
}
