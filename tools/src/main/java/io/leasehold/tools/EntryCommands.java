package io.leasehold.tools;

import com.google.common.base.Preconditions;
import com.google.common.collect.ImmutableMap;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.MapBuilder;
import io.leasehold.structures.QueueBuilder;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.RemoteQueue;
import io.leasehold.structures.StructureInfo;
import io.leasehold.structures.StructureInfo.Kind;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The commands that read and write the contents of a structure.
final class EntryCommands {
    private static final String REPLICAS = "creates a missing structure on so many durable nodes (default: volatile)";

    private EntryCommands() {
    }

    /// A map with the notations of its stored codecs.
    private record OpenMap(RemoteHashMap<byte[], byte[]> map, Notation keys, Notation values) {
        static OpenMap of(Leasehold client, StructureInfo info) {
            List<String> codecs = Client.requireKind(info, Kind.MAP).codecs();
            Notation keys = new Notation(codecs.getFirst());
            Notation values = new Notation(codecs.getLast());
            return new OpenMap(Client.isCache(info) ? client.cache(info.name(), keys.raw(), values.raw()).failIfLost().open().asMap()
                    : client.map(info.name(), keys.raw(), values.raw()).open(), keys, values);
        }
    }

    private static Notation elementsOf(StructureInfo queue) {
        return new Notation(Client.requireKind(queue, Kind.QUEUE).codecs().getFirst());
    }

    @Command(name = "get", mixinStandardHelpOptions = true,
            description = "Prints the value of a map's key, or of a counter.")
    static int get(@Mixin Client io, @Parameters(paramLabel = "NAME") String name,
            @Parameters(paramLabel = "KEY", arity = "0..1") @Nullable String key) throws IOException, InterruptedException {
        return io.run(client -> {
            StructureInfo info = Client.requireKind(Client.require(client, name), Kind.MAP, Kind.COUNTER);
            Preconditions.checkArgument((key == null) == (info.kind() == Kind.COUNTER), "a map needs a key, and a counter takes none");
            if (key == null) {
                io.print(Map.of("value", client.counter(name).open().get()), 1);
                return ExitStatus.OK;
            }
            OpenMap open = OpenMap.of(client, info);
            byte[] value = open.map.get(open.keys.parse(key));
            if (value == null) {
                io.note(info + " has no key '" + key + "'");
                return ExitStatus.ABSENT;
            }
            io.print(Map.of("value", open.values.show(value)), 1);
            return ExitStatus.OK;
        });
    }

    @Command(name = "put", mixinStandardHelpOptions = true,
            description = "Sets the value of a key. It creates the map if there is none.")
    static int put(@Mixin Client io, @Parameters(paramLabel = "MAP") String name, @Parameters(paramLabel = "KEY") String key,
            @Parameters(paramLabel = "VALUE") String value,
            @Option(names = "--ttl", paramLabel = "TIME", defaultValue = "0s", description = "the time to live, as 30s or 7d") Duration ttl,
            @Option(names = "--key-codec", paramLabel = "CODEC", defaultValue = "utf-8",
                    description = "of a new map: " + Notation.KNOWN + " (default: utf-8)") String keyCodec,
            @Option(names = "--value-codec", paramLabel = "CODEC", defaultValue = "utf-8", description = "likewise") String valueCodec,
            @Option(names = "--replicas", paramLabel = "N", description = REPLICAS) int replicas) throws IOException, InterruptedException {
        return io.run(client -> {
            Optional<StructureInfo> found = client.describe(name);
            Optional<List<String>> stored = found.map(info -> Client.requireKind(info, Kind.MAP).codecs());
            Notation keys = stored.map(codecs -> new Notation(codecs.getFirst())).orElseGet(() -> Notation.ofNew(keyCodec));
            Notation values = stored.map(codecs -> new Notation(codecs.getLast())).orElseGet(() -> Notation.ofNew(valueCodec));
            // Wrong input must not leave a new map behind.
            byte[] keyBytes = keys.parse(key);
            byte[] valueBytes = values.parse(value);
            if (replicas == 0 && found.filter(Client::isCache).isPresent()) {
                OpenMap.of(client, found.get()).map.set(keyBytes, valueBytes, ttl);
            } else {
                MapBuilder<byte[], byte[]> map = client.map(name, keys.raw(), values.raw()).timeToLive(ttl);
                (replicas == 0 ? map : map.replicas(replicas)).open().set(keyBytes, valueBytes);
            }
            io.printAfterChange(Map.of("stored", true), 0);
            return ExitStatus.OK;
        });
    }

    @Command(name = "remove", mixinStandardHelpOptions = true,
            description = "Removes a key from a map.")
    static int remove(@Mixin Client io, @Parameters(paramLabel = "MAP") String name, @Parameters(paramLabel = "KEY") String key)
            throws IOException, InterruptedException {
        return io.run(client -> {
            OpenMap open = OpenMap.of(client, Client.require(client, name));
            boolean wasPresent = open.map.delete(open.keys.parse(key));
            io.printAfterChange(Map.of("removed", wasPresent), 0);
            if (!wasPresent) {
                io.note("map '" + name + "' has no key '" + key + "'");
            }
            return wasPresent ? ExitStatus.OK : ExitStatus.ABSENT;
        });
    }

    @Command(name = "scan", mixinStandardHelpOptions = true,
            description = "Prints the entries of a map, or the elements that wait in a queue, a line each.")
    static int scan(@Mixin Client io, @Parameters(paramLabel = "NAME") String name,
            @Option(names = "--limit", paramLabel = "N", defaultValue = "" + Long.MAX_VALUE, description = "prints no more") long limit)
            throws IOException, InterruptedException {
        Preconditions.checkArgument(limit >= 0, "--limit %s is negative", limit);
        return io.run(client -> {
            StructureInfo info = Client.requireKind(Client.require(client, name), Kind.MAP, Kind.QUEUE);
            if (info.kind() == Kind.QUEUE) {
                Notation elements = elementsOf(info);
                client.queue(name, elements.raw()).open().stream().limit(limit)
                        .forEach(element -> io.print(Map.of("value", elements.show(element)), 1));
            } else {
                OpenMap open = OpenMap.of(client, info);
                open.map.scan().limit(limit).forEach(entry -> io.print(ImmutableMap.of("key", open.keys.show(entry.key()),
                        "value", open.values.show(entry.value()), "ttlMillis", entry.timeToLive().toMillis()), 2));
            }
            return ExitStatus.OK;
        });
    }

    @Command(name = "push", mixinStandardHelpOptions = true,
            description = "Appends an element to a queue. It creates the queue if there is none.")
    static int push(@Mixin Client io, @Parameters(paramLabel = "QUEUE") String name, @Parameters(paramLabel = "VALUE") String value,
            @Option(names = "--codec", paramLabel = "CODEC", defaultValue = "utf-8",
                    description = "of a new queue: " + Notation.KNOWN + " (default: utf-8)") String codec,
            @Option(names = "--wait", paramLabel = "TIME", defaultValue = "0s", description = "how long to wait for room") Duration wait,
            @Option(names = "--replicas", paramLabel = "N", description = REPLICAS) int replicas) throws IOException, InterruptedException {
        return io.run(client -> {
            Notation elements = client.describe(name).map(EntryCommands::elementsOf).orElseGet(() -> Notation.ofNew(codec));
            byte[] element = elements.parse(value);
            QueueBuilder<byte[]> builder = client.queue(name, elements.raw());
            RemoteQueue<byte[]> queue = (replicas == 0 ? builder : builder.replicas(replicas)).open();
            boolean isStored = wait.isZero() ? queue.offer(element) : queue.offer(element, wait.toMillis(), TimeUnit.MILLISECONDS);
            io.printAfterChange(Map.of("stored", isStored), 0);
            if (!isStored) {
                io.note("queue '" + name + "' is full");
            }
            return isStored ? ExitStatus.OK : ExitStatus.FULL;
        });
    }

    @Command(name = "pop", mixinStandardHelpOptions = true,
            description = "Takes the first element of a queue, and prints it.")
    static int pop(@Mixin Client io, @Parameters(paramLabel = "QUEUE") String name,
            @Option(names = "--wait", paramLabel = "TIME", defaultValue = "0s", description = "how long to wait for one") Duration wait)
            throws IOException, InterruptedException {
        return io.run(client -> {
            Notation elements = elementsOf(Client.require(client, name));
            RemoteQueue<byte[]> queue = client.queue(name, elements.raw()).open();
            byte[] element = wait.isZero() ? queue.poll() : queue.poll(wait.toMillis(), TimeUnit.MILLISECONDS);
            if (element == null) {
                io.note("queue '" + name + "' is empty");
                return ExitStatus.ABSENT;
            }
            io.printAfterChange(Map.of("value", elements.show(element)), 1);
            return ExitStatus.OK;
        });
    }
}
