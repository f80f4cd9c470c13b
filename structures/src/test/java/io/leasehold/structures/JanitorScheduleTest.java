package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.structures.internal.client.handle.Handle;
import io.leasehold.structures.internal.client.map.engine.JanitorSchedule;
import io.leasehold.structures.internal.client.map.engine.JanitorTimer;
import io.leasehold.structures.internal.client.map.engine.MapEngine;
import io.leasehold.structures.internal.client.map.state.MapContext;
import io.leasehold.structures.internal.client.memory.LeaseTerms;
import io.leasehold.structures.internal.client.memory.Memories;
import io.leasehold.structures.internal.format.map.MapRoot;
import io.leasehold.structures.internal.memory.Memory;
import io.leasehold.structures.internal.memory.SimulatedMemory;
import io.leasehold.testkit.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// A handle that never met an entry with a time to live removes those of others, and does little where there are none.
@Timeout(60)
final class JanitorScheduleTest {
    private static final Duration LIFE = Duration.ofMillis(1);

    private final MapWorld world = new MapWorld();
    private final SimulatedMemory memory = world.client();
    private final MapEngine<String, String> map = engine(memory, MapWorld.OPTIONS);
    private final JanitorSchedule schedule = new JanitorSchedule();
    /// It takes no part in cleaning, and so leaves no due time in the root.
    private final RemoteHashMap<String, String> writer = world.open();

    @AfterEach
    void close() {
        world.close();
    }

    private static MapEngine<String, String> engine(Memory memory, MapOptions options) {
        return MapEngine.of(MapContext.open("world", memory, options, Codec.UTF_8, Codec.UTF_8));
    }

    /// Returns a timer that checks the map at each of its quick ticks for as long as the test asks whether it still runs.
    static BooleanSupplier quickTimer(Memory memory) {
        MapEngine<String, String> engine = engine(memory, MapWorld.OPTIONS.withJanitorPause(Duration.ofMillis(1)));
        JanitorTimer<String, String> timer = new JanitorTimer<>(Handle.on("world", memory, engine));
        return () -> {
            timer.checkSoon();
            return timer.isTicking();
        };
    }

    private void tick(int times) {
        for (int i = 0; i < times; i++) {
            world.node.schedule.step(TimeUnit.SECONDS.toNanos(1));
            if (schedule.tick(map.context())) {
                schedule.work(map);
            }
        }
    }

    private void fillAndIdle(int entries) {
        for (int i = 0; i < entries; i++) {
            writer.put("key " + i, "stays");
        }
        tick(100);
    }

    @Test
    void aMapWithoutExpiryCostsFewReadsAndNoWrites() {
        fillAndIdle(500);
        List<String> verbs = new ArrayList<>();
        memory.hook((_, verb, _) -> verbs.add(verb));
        tick(1_000);
        assertThat(verbs).containsOnly("READ").hasSizeLessThan(200);
    }

    @Test
    void aHandleThatHasSeenAllOfTheMapChecksRarelyAtOnce() {
        writer.put("key", "stays");
        tick(1);
        List<String> verbs = new ArrayList<>();
        memory.hook((_, verb, _) -> verbs.add(verb));
        tick(JanitorSchedule.TICKS_PER_CHECK_MAX - 1);
        assertThat(verbs).isEmpty();
        tick(1);
        assertThat(verbs).isNotEmpty();
    }

    @Test
    void anUnannouncedInsertionIsFoundAtTheNextCheck() {
        fillAndIdle(5);
        writer.put("new", "goes", LIFE);
        schedule.checkSoon();
        tick(1);
        assertThat(writer.size()).isEqualTo(5);
    }

    @Test
    void anUnannouncedOverwriteIsFoundInAnySubtable() {
        fillAndIdle(200);
        writer.put("key 3", "goes", LIFE);
        tick(world.subtables().size() * JanitorSchedule.CHECKS_PER_SAMPLE * JanitorSchedule.TICKS_PER_CHECK_MAX);
        assertThat(writer.size()).isEqualTo(199);
    }

    @Test
    void aWriterThatClosesBeforeItsFirstRoundTellsTheOthers() {
        fillAndIdle(500);
        MapOptions options = MapWorld.OPTIONS.withJanitorPause(Duration.ofDays(1));
        try (var leaving = OnMemory.map(world.client(), "world", Codec.UTF_8, Codec.UTF_8, options)) {
            leaving.put("key 3", "goes", LIFE);
        }
        tick(JanitorSchedule.TICKS_PER_CHECK_MAX);
        assertThat(writer.size()).isEqualTo(499);
    }

    @ParameterizedTest
    @EnumSource(names = {"STRUCTURE", "BLOCK"})
    void anIdleHandleCleansByItself(Protection protection) {
        MapOptions options = MapWorld.OPTIONS.withProtection(protection);
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(64 << 20));
                Session session = Session.connect(node.address(), SessionOptions.defaults());
                var _ = RemoteHashMap.open(session, "map", Codec.INT, Codec.INT, options.withJanitorPause(Duration.ofMillis(2)));
                var map = RemoteHashMap.open(session, "map", Codec.INT, Codec.INT, options)) {
            for (int i = 0; i < 100; i++) {
                map.put(i, i, LIFE);
            }
            Await.until(Duration.ofSeconds(30), "the idle handle to remove the entries", map::isEmpty);
        }
    }

    @Test
    void theScheduleSurvivesAnOutageOfAnyLength() {
        BooleanSupplier isTicking = quickTimer(memory);
        AtomicInteger attempts = new AtomicInteger();
        memory.hook((_, _, _) -> {
            if (attempts.incrementAndGet() > 100) {
                throw new IllegalStateException("the session is closed");
            }
            throw NodeUnavailableException.of("the link is down", null);
        });
        Await.until(Duration.ofSeconds(30), "the timer to stop", () -> !isTicking.getAsBoolean());
        assertThat(attempts).hasValue(101);
    }

    @Test
    void theScheduleEndsWithItsSession() {
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(64 << 20))) {
            BooleanSupplier isTicking;
            try (Session session = Session.connect(node.address(), SessionOptions.defaults())) {
                isTicking = quickTimer(Memories.open(session, "map", MapRoot.bytes(8), Protection.STRUCTURE, LeaseTerms.DEFAULT));
            }
            Await.until(Duration.ofSeconds(30), "the timer to stop", () -> !isTicking.getAsBoolean());
        }
    }
}
