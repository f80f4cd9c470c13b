package io.leasehold.examples.s3.store;

import static io.leasehold.examples.s3.store.World.name;
import static io.leasehold.examples.s3.store.World.put;
import static io.leasehold.examples.s3.store.World.source;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.examples.s3.protocol.ObjectName;
import io.leasehold.examples.s3.protocol.S3Exception;
import io.leasehold.examples.s3.protocol.Source;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.structures.Codec;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Each kind of fault strikes at each step of a request in turn. The object is then the old or the new one, and no garbage stays.
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class StoreFaultsTest {
    private final World world = new World();

    enum Fault {
        /// The server does nothing from this step on.
        DEATH,
        /// The step fails without effect.
        REFUSAL,
        /// The step takes effect, and its response is lost.
        LOST_RESPONSE,
        /// The step fails in doubt, and takes effect after the request has ended and all has been reclaimed.
        LATE_EFFECT,
        /// The server pauses before the step for longer than all timeouts, and another reclaims meanwhile.
        PAUSE
    }

    private interface Action {
        void run(ObjectStore server) throws IOException;
    }

    private final class Strike implements World.Interceptor {
        private final Fault fault;
        private final List<Supplier<?>> late = new ArrayList<>();
        private int stepsLeft;

        Strike(Fault fault, int step) {
            this.fault = fault;
            this.stepsLeft = step + 1;
        }

        @Override
        public Object run(Supplier<?> operation) {
            if (--stepsLeft > 0 || (stepsLeft < 0 && fault != Fault.DEATH)) {
                return operation.get();
            }
            switch (fault) {
                case DEATH -> throw new IllegalStateException("the server is dead");
                case REFUSAL -> throw NodeUnavailableException.of("injected", null);
                case LOST_RESPONSE -> {
                    Object _ = operation.get();
                }
                case LATE_EFFECT -> late.add(operation);
                case PAUSE -> {
                    world.reclaimAfter(World.UPLOAD_TIMEOUT.multipliedBy(2));
                    return operation.get();
                }
            }
            throw OutcomeUnknownException.of("injected", null);
        }
    }

    @AfterAll
    void end() {
        world.close();
    }

    @ParameterizedTest
    @EnumSource
    void overwriting(Fault fault) {
        atEachStep(fault, "new", server -> put(server, "key", "new"));
    }

    @ParameterizedTest
    @EnumSource
    @Tag("long")
    void overwritingWithoutAStatedLength(Fault fault) {
        atEachStep(fault, "new", server -> server.put(name("key"), Map.of(),
                new Source(new ByteArrayInputStream("new".getBytes(UTF_8)), Source.UNSTATED), Precondition.NONE));
    }

    @Test
    void aBucketOfAnEarlierReleaseKeepsANameThatIsRefusedNow() throws IOException {
        ObjectName name = new ObjectName("a.-b", "key");
        new Index(world.tables, UUID::randomUUID).createBucket(name.bucket(), 0);
        assertThatThrownBy(() -> world.store.createBucket(name.bucket())).hasMessageContaining("exists already");
        Head head = world.store.put(name, Map.of(), source("text"), Precondition.NONE);
        assertThat(world.store.read(name, StoredObject::head)).isEqualTo(head);
        world.store.delete(name, Precondition.NONE);
        world.store.deleteBucket(name.bucket());
    }

    @ParameterizedTest
    @EnumSource
    void deleting(Fault fault) {
        atEachStep(fault, "absent", server -> server.delete(name("key"), Precondition.NONE));
    }

    @ParameterizedTest
    @EnumSource
    void uploadingInParts(Fault fault) {
        atEachStep(fault, "new", server -> {
            Uploads uploads = server.uploads();
            UUID id = uploads.create(name("key"), Map.of());
            uploads.putPart(name("key"), id, 1, source("replaced"));
            uploads.putPart(name("key"), id, 2, source("left out"));
            String etag = uploads.putPart(name("key"), id, 1, source("new")).etag();
            uploads.complete(name("key"), id, new TreeMap<>(Map.of(1, etag)), Precondition.NONE);
        });
    }

    @Test
    void aServerThatDiesInASplitLosesNoKeyAndLeaksNoLeaf() {
        try (World own = new World()) {
            for (int i = 0; i < Index.LEAF_HEADS_MAX; i++) {
                put(own.store, "key" + i, "");
            }
            Root root = own.tables.buckets().get(World.BUCKET);
            Map<UUID, Leaf> leaves = Map.copyOf(own.tables.leaves());
            boolean hasStruck = true;
            for (int step = 0; hasStruck; step++) {
                own.tables.buckets().put(World.BUCKET, root);
                own.tables.leaves().clear();
                own.tables.leaves().putAll(leaves);
                Strike strike = new Strike(Fault.DEATH, step);
                ObjectStore server = own.server(strike);
                attempt(server, one -> put(one, "victim", ""));
                hasStruck = strike.stepsLeft <= 0;
                put(own.store, "survivor", "");
                own.store.reclaim();
                assertThat(own.heads().stream().filter(head -> !head.key().equals("victim"))).hasSize(Index.LEAF_HEADS_MAX + 1);
                assertThat(own.tables.leaves()).hasSize(2);
            }
        }
    }

    /// A full replicated map refuses every write that adds a byte.
    @Test
    void anAbortNeedsNoMemory() throws IOException {
        try (World own = new World()) {
            Uploads uploads = own.store.uploads();
            UUID id = uploads.create(name("key"), Map.of());
            uploads.putPart(name("key"), id, 1, source("part"));
            Content open = own.tables.contents().get(id);
            Codec<Content> codec = Codec.ofRecord(Content.class);
            assertThat(codec.encodedBytes(open.with(Content.State.CLOSED))).isEqualTo(codec.encodedBytes(open));
            uploads.abort(name("key"), id);
            assertThat(own.tables.leaves()).isEmpty();
            assertThat(own.tables.chunks()).isEmpty();
        }
    }

    @Test
    void aDeletionWaitsForTheRoomOfTheReserve() {
        put(world.store, "key", "old");
        AtomicInteger refusals = new AtomicInteger(3);
        world.server(operation -> {
            if (refusals.getAndDecrement() > 0) {
                throw CapacityException.of("injected");
            }
            return operation.get();
        }).delete(name("key"), Precondition.NONE);
        assertThat(world.get("key")).isEqualTo("absent");
    }

    @Test
    void aSlowUploadOutlivesAllTimeouts() throws IOException {
        String text = "slow".repeat(40);
        world.store.put(name("key"), Map.of(), trickling(text), Precondition.NONE);
        assertThat(world.get("key")).isEqualTo(text);
        Uploads uploads = world.store.uploads();
        UUID id = uploads.create(name("key"), Map.of());
        String etag = uploads.putPart(name("key"), id, 1, trickling(text + "er")).etag();
        uploads.complete(name("key"), id, new TreeMap<>(Map.of(1, etag)), Precondition.NONE);
        world.assertNoGarbageStays();
        assertThat(world.get("key")).isEqualTo(text + "er");
    }

    /// A byte arrives each 50 s, and the reclaimer runs before each.
    private Source trickling(String text) {
        return new Source(new ByteArrayInputStream(text.getBytes(UTF_8)) {
            @Override
            public synchronized int read(byte[] into, int offset, int length) {
                world.reclaimAfter(Duration.ofSeconds(50));
                return super.read(into, offset, 1);
            }
        }, text.length());
    }

    private void atEachStep(Fault fault, String expected, Action action) {
        boolean hasStruck = true;
        for (int step = 0; hasStruck; step++) {
            put(world.store, "key", "old");
            Strike strike = new Strike(fault, step);
            List<String> allowed = switch (attempt(world.server(strike), action)) {
                case SUCCEEDED -> List.of(expected);
                case REFUSED -> List.of("old");
                case IN_DOUBT -> List.of("old", expected);
            };
            world.reclaimAfter(World.UPLOAD_TIMEOUT.multipliedBy(2));
            for (Supplier<?> late : strike.late) {
                Object _ = late.get();
            }
            world.assertNoGarbageStays();
            assertThat(world.get("key")).as("after %s at step %d", fault, step).isIn(allowed);
            hasStruck = strike.stepsLeft <= 0;
        }
    }

    private enum Outcome { SUCCEEDED, REFUSED, IN_DOUBT }

    private static Outcome attempt(ObjectStore server, Action action) {
        try {
            action.run(server);
            return Outcome.SUCCEEDED;
        } catch (S3Exception _) {
            return Outcome.REFUSED;
        } catch (LeaseException e) {
            return e.effect() == LeaseException.Effect.NONE ? Outcome.REFUSED : Outcome.IN_DOUBT;
        } catch (IllegalStateException | IOException e) {
            assertThat(e).hasMessage("the server is dead");
            return Outcome.IN_DOUBT;
        }
    }
}
