package io.leasehold.structures.internal.client.map.onesided;

import io.leasehold.structures.internal.client.map.state.Directory;
import io.leasehold.structures.internal.client.map.state.MapContext;
import io.leasehold.structures.internal.format.map.MapRoot;
import io.leasehold.structures.internal.memory.Memory;
import io.leasehold.structures.internal.turns.OneSidedTurns;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// Finds the turns of a key. A spread map keeps them on the node of the key's slot, since the root's node may be down while a write of
/// that key can go on. Thread-safe.
final class MapTurns {
    private final MapContext<?, ?> context;
    private final OneSidedTurns ofRoot;
    private final Map<Integer, OneSidedTurns> ofOtherNodes = new ConcurrentHashMap<>();

    MapTurns(MapContext<?, ?> context) {
        this.context = context;
        ofRoot = create(context.root().address());
    }

    /// See [OneSidedTurns#giveWay]. A handle that has yet to find the key's node does not give way.
    void giveWay(long hash) {
        if (!context.memory().isSpread()) {
            ofRoot.giveWay(hash);
            return;
        }
        Directory.Entry entry = context.directory().find(hash);
        if (entry != null) {
            near(entry.subtable()).giveWay(hash);
        }
    }

    /// The turns of the keys whose slots are on the node of `address`.
    OneSidedTurns near(long address) {
        int node = Memory.node(address);
        return node == Memory.node(context.root().address()) ? ofRoot : ofOtherNodes.computeIfAbsent(node, _ -> create(address));
    }

    private OneSidedTurns create(long near) {
        return new OneSidedTurns(context.memory(), near, MapRoot.TURN_OFFSET, context.options().timeout());
    }
}
