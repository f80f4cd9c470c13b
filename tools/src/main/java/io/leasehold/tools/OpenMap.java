package io.leasehold.tools;

import com.google.common.base.Preconditions;
import com.google.common.collect.Streams;
import io.leasehold.structures.KeyOrder;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.StructureInfo;
import io.leasehold.structures.StructureInfo.Kind;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A map, a cache or a sorted map, with the notations of its stored codecs.
record OpenMap(Map<byte[], byte[]> map, Notation keys, Notation values) {
    static OpenMap of(Leasehold client, StructureInfo info) {
        List<String> codecs = Client.requireKind(info, Kind.MAP, Kind.SORTED_MAP).codecs();
        Notation keys = new Notation(codecs.getFirst());
        Notation values = new Notation(codecs.getLast());
        return new OpenMap(switch (info.kind()) {
            case MAP -> client.map(info.name(), keys.raw(), values.raw()).open();
            case SORTED_MAP -> client.sortedMap(info.name(), KeyOrder.raw(keys.codec()), values.raw()).open();
            default -> client.cache(info.name(), keys.raw(), values.raw()).failIfLost().open().asMap();
        }, keys, values);
    }

    /// The handle of a map or a cache.
    RemoteHashMap<byte[], byte[]> hashed() {
        return (RemoteHashMap<byte[], byte[]>) map;
    }

    /// The bytes of a key. The text of an object lacks some of them, so a scan must find it; the result is empty if none does.
    Optional<byte[]> key(String text) {
        if (!keys.needsSearch(text)) {
            return Optional.of(keys.parse(text));
        }
        List<byte[]> found = scan(null, null).map(RemoteHashMap.Scanned::key).filter(key -> keys.showKey(key).toString().equals(text))
                .toList();
        Preconditions.checkArgument(found.stream().allMatch(key -> Arrays.equals(key, found.getFirst())),
                "several keys look like %s; give the bytes that `scan --json` prints", text);
        return found.stream().findAny();
    }

    boolean delete(byte[] key) {
        return map instanceof RemoteHashMap ? hashed().delete(key) : map.remove(key) != null;
    }

    /// The entries. Those of a sorted map begin with `from`, and end before `to`.
    Stream<RemoteHashMap.Scanned<byte[], byte[]>> scan(@Nullable String from, @Nullable String to) {
        if (!(map instanceof SortedMap<byte[], byte[]> sorted)) {
            return hashed().scan();
        }
        SortedMap<byte[], byte[]> tail = from == null ? sorted : sorted.tailMap(keys.parse(from));
        return Streams.stream((to == null ? tail : tail.headMap(keys.parse(to))).entrySet().iterator())
                .map(entry -> new RemoteHashMap.Scanned<>(entry.getKey(), entry.getValue(), Duration.ZERO));
    }
}
