package io.leasehold.simulation;

import io.leasehold.structures.MapOptions;
import io.leasehold.structures.Protection;
import io.leasehold.structures.QueueOptions;
import java.time.Duration;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// What can be played.
enum Scenario {
    /// Few keys, much contention.
    MAP("clients fight over three keys of a map", Conditions.USUAL, 60,
            stage -> new MapScenario(stage, small(), 3).play(3, 1)),

    /// As many keys as make subtables split and merge meanwhile.
    SPLITS("a map grows and shrinks under its users", Conditions.USUAL, 120,
            stage -> new MapScenario(stage, small(), 80).grown(35).play(3, 1)),

    /// A lease for each block.
    BLOCKS("a map whose every block has a lease of its own", Conditions.USUAL, 30,
            stage -> new MapScenario(stage, small().withProtection(Protection.BLOCK), 3).play(3, 1)),

    /// Segments of four slots, so that they turn all the time.
    QUEUE("producers and consumers of a queue", Conditions.USUAL, 60,
            stage -> new QueueScenario(stage, small(QueueOptions.unbounded())).play(3, 1)),

    /// Full and empty in turn.
    BOUNDED("a queue that is often full", Conditions.USUAL, 60,
            stage -> new QueueScenario(stage, small(QueueOptions.bounded(3))).play(3, 1)),

    /// Short leases on one page, and their holders stopped, cut off and killed.
    EXCLUSIVE("holders of exclusive leases see only what they wrote", Conditions.USUAL, 40,
            stage -> new LeaseScenario(stage).playExclusive(3, 1)),

    /// Atomics under shared leases.
    WORDS("atomics on words that clients share", Conditions.USUAL, 80,
            stage -> new LeaseScenario(stage).playWords(3, 1)),

    /// Holders of a lock are stopped, cut off and killed, and their wall clocks differ by minutes.
    LOCK("holders of a lock update a resource that checks their tokens", Conditions.USUAL, 15,
            stage -> new LockScenario(stage).play(3, 1)),
    /// Far too little of everything.
    SCARCITY("a map on a node that has hardly any leases", new Conditions(4 << 20, 24, 0), 40,
            stage -> new MapScenario(stage, small(), 3).play(3, 1)),

    /// The node is killed, and started anew without its memory.
    RESTART("a node that is killed and restarted", Conditions.USUAL, 60,
            stage -> new LeaseScenario(stage).playRestart(3)),
    /// Handles outlive what they were opened for, on a node that has room for three structures.
    LIFECYCLE("structures and named memory are created, resized and destroyed under their users", new Conditions(2 << 20, 512, 0.01), 80,
            stage -> new LifeCycleScenario(stage, small(), small(QueueOptions.unbounded())).play(2, 1)),
    /// Handles outlive sessions, while sweeps free garbage and move blocks and subtables.
    SWEEPS("a map is swept and compacted under its users", new Conditions(2 << 20, 512, 0.01), 150,
            stage -> new MapScenario(stage, small(), 60).swept().grown(60).play(3, 1)),
    /// Sweeps shorten the spent runs of segments that are still in use.
    SPENT("a queue is swept under its users", new Conditions(2 << 20, 512, 0.01), 120,
            stage -> new QueueScenario(stage, small(QueueOptions.unbounded()).withSlotsPerSegment(16)).swept().play(3, 1)),
    /// The node runs the operations of every other client, and splits for them.
    CALLED("called and one-sided clients share a map", Conditions.USUAL, 120,
            stage -> new MapScenario(stage, small(), 80).called().grown(35).play(3, 1)),
    /// The same for a queue that is often full.
    SERVED("called and one-sided clients share a queue", Conditions.USUAL, 60,
            stage -> new QueueScenario(stage, small(QueueOptions.bounded(6))).called().play(3, 1)),
    /// Sweeps take the resident engine's extents and blocks back.
    RECALLED("a map is swept under called and one-sided clients", new Conditions(2 << 20, 512, 0.01), 150,
            stage -> new MapScenario(stage, small(), 60).called().swept().grown(60).play(3, 1)),
    /// The resident engine recycles segments whose runs a sweep has shortened.
    RECYCLED("a queue is swept under called and one-sided clients", new Conditions(2 << 20, 512, 0.01), 120,
            stage -> new QueueScenario(stage, small(QueueOptions.unbounded()).withSlotsPerSegment(16)).called().swept().play(3, 1)),
    /// Three nodes, and rivals both in creating the map and in moving it.
    MOVES("the partitions of a map move under called and one-sided clients", new Conditions(8 << 20, 512, 0.003), 240,
            stage -> new MoveScenario(stage, small()).play(3, 2));

    final String about;
    final Conditions conditions;
    /// How many operations all clients together begin.
    final int operations;
    final Consumer<Stage> play;

    Scenario(String about, Conditions conditions, int operations, Consumer<Stage> play) {
        this.about = about;
        this.conditions = conditions;
        this.operations = operations;
        this.play = play;
    }

    private static MapOptions small() {
        return MapOptions.defaults().withGroupsPerSubtable(2).withMaxDepth(4).withLocationCacheEntries(64);
    }

    private static QueueOptions small(QueueOptions options) {
        return options.withSlotsPerSegment(4).withVisibility(Duration.ofSeconds(20));
    }

    /// What a person calls it.
    String text() {
        return name().toLowerCase(java.util.Locale.ROOT);
    }

    /// @throws IllegalArgumentException naming those there are
    static Scenario of(String text) {
        return Arrays.stream(values()).filter(one -> one.text().equals(text)).findFirst().orElseThrow(() ->
                new IllegalArgumentException("there is no scenario '" + text + "'; choose one of "
                        + Arrays.stream(values()).map(Scenario::text).collect(Collectors.joining(", "))));
    }
}
