package io.leasehold.rdma.internal;

import java.io.Closeable;
import java.io.IOException;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.Predicate;

/// Holds a bounded number of connections that a listening port has accepted and not yet responded to. Thread-safe.
///
/// An honest peer says at once who it is. So a newcomer to a full lobby takes the place of the one that has been silent for longest.
public final class Lobby {
    private static final System.Logger LOG = System.getLogger(Lobby.class.getName());

    private final int places;
    private final SequencedSet<Closeable> silent = new LinkedHashSet<>();
    private final Set<Closeable> heard = new HashSet<>();

    public Lobby(int places) {
        this.places = places;
    }

    /// Whether a place is free, or `mayGo` accepts the connection that [#enter] would close.
    public synchronized boolean hasPlace(Predicate<Closeable> mayGo) {
        return silent.size() + heard.size() < places || (!silent.isEmpty() && mayGo.test(silent.getFirst()));
    }

    /// Gives a connection a place, and closes the one that has to go for it.
    ///
    /// @return false if all places are taken by connections that have been [#heard]
    public boolean enter(Closeable connection) {
        Closeable oldest;
        synchronized (this) {
            if (heard.size() == places) {
                return false;
            }
            oldest = silent.size() + heard.size() == places ? silent.removeFirst() : null;
            silent.add(connection);
        }
        if (oldest != null) {
            try {
                oldest.close();
            } catch (IOException e) {
                LOG.log(System.Logger.Level.DEBUG, "closing a silent connection: {0}", e.toString());
            }
        }
        return true;
    }

    /// The peer has said who it is, and keeps its place.
    public synchronized void heard(Closeable connection) {
        if (silent.remove(connection)) {
            heard.add(connection);
        }
    }

    /// Frees the connection's place, if it still has one.
    public synchronized void leave(Closeable connection) {
        silent.remove(connection);
        heard.remove(connection);
    }
}
