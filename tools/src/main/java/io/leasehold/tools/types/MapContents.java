package io.leasehold.tools.types;

import io.leasehold.structures.Leasehold;
import io.leasehold.structures.MapBatch;
import io.leasehold.structures.MapBuilder;
import io.leasehold.structures.MapOptions;
import io.leasehold.structures.RemoteHashMap;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;

/// The entries of a hash map, with their times to live.
final class MapContents implements Contents {
    @Override
    public String type() {
        return "map";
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
        // It reads each entry once, and must not do a janitor's work.
        MapOptions scanning = MapOptions.defaults().withLocationCacheEntries(0).withJanitorPause(Duration.ZERO);
        try (RemoteHashMap<byte[], byte[]> map = builder(job.client(), structure).options(scanning).open()) {
            map.scan().forEach(entry -> out.accept(new Item.Entry(entry.key(), entry.value(),
                    entry.timeToLive().isZero() ? 0 : job.clock().millis() + entry.timeToLive().toMillis())));
        }
    }

    @Override
    public Target restore(Job job, Item.Structure structure, int replicas) {
        MapBuilder<byte[], byte[]> builder = builder(job.client(), structure)
                .options(MapOptions.defaults().withLocationCacheEntries(0)).timeout(LOAD_TIMEOUT);
        RemoteHashMap<byte[], byte[]> map =
                (replicas == 0 ? builder : builder.replicas(replicas).partitions(structure.partitions())).open();
        return new Target(items -> {
            MapBatch<byte[], byte[]> sets = map.batch();
            for (Item item : items) {
                Item.Entry entry = (Item.Entry) item;
                long now = job.clock().millis();
                if (entry.expiryMillis() == 0 || entry.expiryMillis() > now) {
                    sets.set(entry.key(), entry.value(),
                            Duration.ofMillis(Math.min(entry.expiryMillis() == 0 ? 0 : entry.expiryMillis() - now,
                            MapOptions.TIME_TO_LIVE_MAX.toMillis())));
                } else {
                    job.progress().countExpired();
                }
            }
            sets.load();
        }, map::close);
    }

    private static MapBuilder<byte[], byte[]> builder(Leasehold client, Item.Structure structure) {
        return client.map(structure.name(), structure.codec(0), structure.codec(1));
    }
}
