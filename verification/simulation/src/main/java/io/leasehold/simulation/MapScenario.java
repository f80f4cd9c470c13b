package io.leasehold.simulation;

import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.MapBuilder;
import io.leasehold.structures.MapOptions;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.testkit.history.Linearizability;
import io.leasehold.testkit.history.Operation.Kind;
import io.leasehold.testkit.history.Specification;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Clients that fight over few keys of a map; each key is linearizable, whatever befalls them.
final class MapScenario {
    static final String NAME = "map";
    private static final long NONE = Client.NONE;

    private final Stage stage;
    private final MapOptions options;
    private final int keys;
    private Codec<Long> values = Codec.LONG;
    private boolean isSwept;
    private boolean isCalled;
    private UnaryOperator<MapBuilder<String, Long>> layout = UnaryOperator.identity();

    MapScenario(Stage stage, MapOptions options, int keys) {
        this.stage = stage;
        this.options = options;
        this.keys = keys;
    }

    /// Has sweeps and compaction happen; see [Upkeep].
    MapScenario swept() {
        values = Upkeep.LONG_VALUES;
        isSwept = true;
        return this;
    }

    /// Begins with `entries` entries.
    MapScenario grown(int entries) {
        Client first = stage.client("founder");
        stage.alone(first, () -> {
            for (int i = 0; i < entries; i++) {
                String key = "key " + i;
                long value = first.newValue();
                first.insists(() -> first.does(Kind.PUT, key, value, NONE, () -> orNone(map(first).put(key, value))));
            }
        });
        return this;
    }

    /// Has every other client take [AccessPath#CALLS].
    MapScenario called() {
        isCalled = true;
        return this;
    }

    MapScenario partitioned(int partitions) {
        layout = builder -> builder.partitions(partitions);
        return this;
    }

    void play(int clients, int deathsMax) {
        for (int i = 0; i < clients; i++) {
            stage.play(stage.client("client"), client -> {
                if (isSwept) {
                    Upkeep.stir(stage, client);
                }
                one(client);
            });
        }
        finish(deathsMax);
    }

    /// Strikes the clients until they are done, and checks what they were told.
    void finish(int deathsMax) {
        new Misfortunes(stage, deathsMax).happen();
        stage.awaitClients();
        audit();
        Linearizability.checkEach(stage.history(), Specification.MAP_ENTRY);
    }

    /// Somebody new looks at what is left, and changes it: writers depend on what the dead had begun, readers do not.
    private void audit() {
        Client auditor = stage.client("auditor");
        stage.alone(auditor, () -> {
            for (int i = 0; i < keys; i++) {
                String key = "key " + i;
                auditor.insists(() -> auditor.does(Kind.GET, key, NONE, NONE, () -> orNone(map(auditor).get(key))));
                auditor.insists(() -> auditor.does(Kind.REMOVE, key, NONE, NONE, () -> orNone(map(auditor).remove(key))));
            }
        });
    }

    private RemoteHashMap<String, Long> map(Client client) {
        return client.opened(session -> layout.apply(Leasehold.on(session).map(NAME, Codec.UTF_8, values)).options(options)
                .path(client.path(isCalled)).open());
    }

    void put(Client client) {
        RemoteHashMap<String, Long> map = map(client);
        String key = "key " + client.chance.nextInt(keys);
        long value = client.newValue();
        client.does(Kind.PUT, key, value, NONE, () -> orNone(map.put(key, value)));
    }

    void one(Client client) {
        RemoteHashMap<String, Long> map = map(client);
        String key = "key " + client.chance.nextInt(keys);
        long value = client.newValue();
        switch (client.chance.nextInt(8)) {
            case 0, 1 -> client.does(Kind.GET, key, NONE, NONE, () -> orNone(map.get(key)));
            case 2 -> client.does(Kind.PUT, key, value, NONE, () -> orNone(map.put(key, value)));
            case 3 -> client.does(Kind.PUT_IF_ABSENT, key, value, NONE, () -> orNone(map.putIfAbsent(key, value)));
            case 4 -> client.does(Kind.REMOVE, key, NONE, NONE, () -> orNone(map.remove(key)));
            case 5 -> client.does(Kind.REPLACE, key, value, NONE, () -> orNone(map.replace(key, value)));
            default -> {
                long seen = client.does(Kind.GET, key, NONE, NONE, () -> orNone(map.get(key)));
                if (seen != NONE && client.chance.nextBoolean()) {
                    client.does(Kind.REPLACE_IF, key, seen, value, () -> map.replace(key, seen, value) ? 1 : 0);
                } else if (seen != NONE) {
                    client.does(Kind.REMOVE_IF, key, seen, NONE, () -> map.remove(key, seen) ? 1 : 0);
                }
            }
        }
    }

    private static long orNone(@Nullable Long value) {
        return value == null ? NONE : value;
    }
}
