package io.leasehold.tools.types;

import io.leasehold.structures.KeyOrder;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.ObjectBuilder;
import io.leasehold.structures.RemoteSortedMap;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/// The entries of a sorted map.
final class SortedMapContents implements Contents {
    @Override
    public String type() {
        return "sorted-map";
    }

    @Override
    public int codecs() {
        return 2;
    }

    @Override
    public Map<String, Long> size(Leasehold client, Item.Structure structure) {
        return Map.of("size", builder(client, structure).open().mappingCount());
    }

    @Override
    public void dump(Job job, Item.Structure structure, Consumer<Item> out) {
        try (RemoteSortedMap<byte[], byte[]> map = builder(job.client(), structure).open()) {
            map.forEach((key, value) -> out.accept(new Item.Entry(key, value, 0)));
        }
    }

    @Override
    public Target restore(Job job, Item.Structure structure, int replicas) {
        ObjectBuilder<RemoteSortedMap<byte[], byte[]>> builder = builder(job.client(), structure).timeout(LOAD_TIMEOUT);
        RemoteSortedMap<byte[], byte[]> map = (replicas == 0 ? builder.unreplicated() : builder.replicas(replicas)).open();
        return new Target(items -> {
            Map<byte[], byte[]> entries = new TreeMap<>(Arrays::compareUnsigned);
            items.stream().map(Item.Entry.class::cast).forEach(entry -> entries.put(entry.key(), entry.value()));
            map.putAll(entries);
        }, map::close);
    }

    @Override
    public boolean hasLongCodecNames() {
        return true;
    }

    private static ObjectBuilder<RemoteSortedMap<byte[], byte[]>> builder(Leasehold client, Item.Structure structure) {
        return client.sortedMap(structure.name(), KeyOrder.raw(structure.codecs().getFirst()), structure.codec(1));
    }
}
