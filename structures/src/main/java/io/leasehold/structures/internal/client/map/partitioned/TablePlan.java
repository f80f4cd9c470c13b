package io.leasehold.structures.internal.client.map.partitioned;

import io.leasehold.lease.internal.names.Blueprint;
import io.leasehold.structures.MapOptions;
import io.leasehold.structures.internal.client.map.called.MapCalls;
import io.leasehold.structures.internal.client.type.BuildingSite;
import io.leasehold.structures.internal.format.map.MapPlan;
import io.leasehold.structures.internal.format.map.MapRoot;
import io.leasehold.structures.internal.format.map.NewMap;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Plans a partitioned map as [NewTable] and its first opener would leave it: the root, the copies of the table, and the partitions.
public record TablePlan(BuildingSite site, MapOptions options, List<String> codecs, NewMap whole) {

    /// Returns `null` if the nodes cannot build such a map by themselves.
    ///
    /// @param partitions 0 for the default
    public @Nullable Blueprint blueprint(long rootBytes, int partitions) {
        List<Integer> nodes = NewTable.nodes(site.now());
        if (nodes.isEmpty()) {
            return null;
        }
        int count = NewTable.count(partitions, nodes.size(), whole.traits());
        int rootDepth = Math.min(options.maxDepth(), MapRoot.ROOT_DEPTH_MAX);
        int seed = site.random().nextInt();
        byte[] creation = MapCalls.creationOf(MapPlan.in(MapRoot.bytes(rootDepth), site.random(), options, codecs.getFirst(),
                codecs.getLast(), new NewMap(whole.expectedSize() / count, OptionalInt.of(seed), whole.traits().dividedBy(count))));
        if (creation == null) {
            return null;
        }
        List<Cell> cells = IntStream.range(0, count).mapToObj(i -> new Cell(i, 0).next(nodes.get(i % nodes.size()), site.random()))
                .toList();
        TableImage table = TableImage.of(MapRoot.newHeader(options, codecs.getFirst(), codecs.getLast(), seed, rootDepth, whole.traits()),
                cells);
        List<Blueprint.Part> parts = new ArrayList<>();
        parts.add(new Blueprint.Part(site.home(), Blueprint.ROOT, site.rootBytes(rootBytes), false, table.completed().words()));
        PartitionTable.keepers(site.now(), cells)
                .forEach(node -> parts.add(new Blueprint.Part(node, 0, TableImage.BYTES, false, table.words())));
        cells.forEach(cell -> parts.add(new Blueprint.Part(cell.node(), cell.piece(), MapRoot.bytes(rootDepth), true, List.of())));
        return new Blueprint(ByteBuffer.wrap(BuildingSite.request(creation)), parts);
    }
}
