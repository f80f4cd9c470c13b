package io.leasehold.structures.internal.client.earlier;

import io.leasehold.lease.internal.resident.ResidentCaller;
import io.leasehold.structures.internal.client.handle.CallDialect;
import io.leasehold.structures.internal.client.handle.CallLink;
import io.leasehold.structures.internal.client.handle.CurrentDialect;
import io.leasehold.structures.internal.client.map.called.CurrentMapDialect;
import io.leasehold.structures.internal.client.map.called.MapDialect;
import io.leasehold.structures.internal.client.map.state.MapContext;
import org.jspecify.annotations.Nullable;

/// Tells an attachment whether its node is of an earlier release, and chooses its dialects by that.
public final class EarlierNodes {
    private EarlierNodes() {
    }

    public static CallDialect dialectOf(ResidentCaller node) {
        return isBefore050(node) ? EarlierDialect.INSTANCE : CurrentDialect.INSTANCE;
    }

    /// As [#dialectOf], for a counter, of which an earlier node knows nothing.
    public static @Nullable CallDialect counterDialectOf(ResidentCaller node) {
        return isBefore050(node) ? null : CurrentDialect.INSTANCE;
    }

    public static <K, V> MapDialect<K, V> mapDialectOf(MapContext<K, V> context, CallLink link) {
        ResidentCaller node = link.node();
        return node != null && isBefore050(node) ? new EarlierMapDialect<>(context, link, !node.managesStructures(), isBefore040(node))
                : new CurrentMapDialect<>(context, link);
    }

    /// Whether there is a node to call, and it runs only the short operations on maps and queues.
    public static boolean isBefore050(@Nullable ResidentCaller node) {
        return node != null && !node.runsAllOperations();
    }

    /// Whether there is a node to call, and it can neither change settings nor run the later operations of caches and work queues.
    public static boolean isBefore040(@Nullable ResidentCaller node) {
        return node != null && !node.changesSettings();
    }
}
