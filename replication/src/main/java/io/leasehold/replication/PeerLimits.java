package io.leasehold.replication;

import com.google.common.collect.Maps;
import io.leasehold.replication.disk.LimitsFile;
import io.leasehold.replication.disk.LimitsFile.Sizes;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Supplier;

/// Carries what [PeerRooms] knows of smaller members through a restart, after which they may be absent. Not thread-safe.
///
/// It stores their limits and not the differences to this node's, since this node may restart with other sizes.
final class PeerLimits {
    private static final System.Logger LOG = System.getLogger(PeerLimits.class.getName());

    private final Path root;
    private final PeerRooms rooms;
    private final Supplier<Sizes> own;
    private Map<Integer, Sizes> stored;
    private boolean hasWarned;

    /// Tells `rooms` the limits of the last run.
    ///
    /// @param own the rooms that `rooms` compares with, plus what this node's replicas store there
    PeerLimits(Path root, PeerRooms rooms, Supplier<Sizes> own) {
        this.root = root;
        this.rooms = rooms;
        this.own = own;
        stored = LimitsFile.read(root);
        Sizes base = own.get();
        stored.forEach((node, limit) -> rooms.recall(node,
                new Sizes(limit.memoryBytes() - base.memoryBytes(), limit.heapBytes() - base.heapBytes())));
    }

    /// Stores the limits if they have changed. If the disk refuses that, the next call tries again.
    void store() {
        Sizes base = own.get();
        Map<Integer, Sizes> limits = Map.copyOf(Maps.transformValues(rooms.leadsOfSmaller(),
                lead -> new Sizes(base.memoryBytes() + lead.memoryBytes(), base.heapBytes() + lead.heapBytes())));
        try {
            if (!limits.equals(stored)) {
                LimitsFile.write(root, limits);
                stored = limits;
                hasWarned = false;
            }
        } catch (IOException e) {
            if (!hasWarned) {
                LOG.log(Level.WARNING, "cannot store the limits of the other members in {0}: {1}", root, e.toString());
            }
            hasWarned = true;
        }
    }
}
