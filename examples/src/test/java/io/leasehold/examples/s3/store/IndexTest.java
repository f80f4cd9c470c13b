package io.leasehold.examples.s3.store;

import static io.leasehold.examples.s3.store.World.BUCKET;
import static io.leasehold.examples.s3.store.World.name;
import static io.leasehold.examples.s3.store.World.put;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.examples.s3.protocol.ErrorCode;
import io.leasehold.examples.s3.protocol.S3Exception;
import io.leasehold.testsupport.Tier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// The ordered index under several servers.
@Timeout(300)
final class IndexTest {
    private static final List<String> LETTERS = List.of("a", "b", "/", "/", "é", "\uFFFD", "\uD83D\uDE00", "\uD83D\uDE01");
    private static final Comparator<String> BY_BYTES = Comparator.comparing(text -> text.getBytes(UTF_8), Arrays::compareUnsigned);

    private final World world = new World();

    @AfterEach
    void end() {
        world.close();
    }

    @Test
    void listingsMatchAModelAfterConcurrentSplitsAndMerges() {
        Set<String> keys = ConcurrentHashMap.newKeySet();
        inParallel(4, thread -> {
            ObjectStore server = world.server(Supplier::get);
            Random random = new Random(Tier.QUICK_SEED + thread);
            for (int i = 0; i < Tier.of(100, 1000); i++) {
                String key = text(random, 5) + thread;
                put(server, key, "");
                keys.add(key);
                if (i % 50 == 0) {
                    server.reclaim();
                }
            }
        });
        assertThat(world.tables.leaves()).hasSizeGreaterThan(2);
        Random random = new Random(Tier.QUICK_SEED);
        for (int i = 0; i < Tier.of(60, 600); i++) {
            assertListing(keys, new Page.Query(text(random, random.nextInt(3)), text(random, random.nextInt(3)),
                    text(random, random.nextInt(3)), 1 + random.nextInt(200)));
        }
        AtomicInteger reads = new AtomicInteger();
        world.server(operation -> {
            reads.incrementAndGet();
            return operation.get();
        }).list(BUCKET, new Page.Query("é", "", "", 10));
        assertThat(reads).as("reads for a short page: the root, and one or two leaves").hasValueBetween(2, 3);
        inParallel(4, thread -> {
            ObjectStore server = world.server(Supplier::get);
            keys.stream().filter(key -> key.endsWith("" + thread)).forEach(key -> server.delete(name(key), Precondition.NONE));
        });
        assertThat(world.heads()).isEmpty();
        world.store.deleteBucket(BUCKET);
        assertThat(world.tables.leaves()).isEmpty();
        assertThat(world.tables.contents()).isEmpty();
    }

    @Test
    void aPutAndTheDeletionOfItsBucketNeverBothSucceed() {
        AtomicInteger stepsLeft = new AtomicInteger();
        for (int step = 1; stepsLeft.get() <= 0; step++) {
            put(world.store, "key", "");
            world.store.delete(name("key"), Precondition.NONE);
            stepsLeft.set(step);
            List<String> successes = new ArrayList<>();
            ObjectStore deleter = world.server(operation -> {
                if (stepsLeft.decrementAndGet() == 0 && succeeds(() -> put(world.store, "key", "new"), ErrorCode.NO_SUCH_BUCKET)) {
                    successes.add("put");
                }
                return operation.get();
            });
            if (succeeds(() -> deleter.deleteBucket(BUCKET), ErrorCode.BUCKET_NOT_EMPTY)) {
                successes.add("deletion");
                world.store.createBucket(BUCKET);
            }
            assertThat(successes).hasSize(1);
            assertThat(world.get("key")).isEqualTo(successes.contains("put") ? "new" : "absent");
        }
    }

    @Test
    void readersSeeWholeVersionsWhileServersOverwrite() {
        int length = Chunks.CHUNK_BYTES + 1;
        put(world.store, "key", "0".repeat(length));
        inParallel(4, thread -> {
            ObjectStore server = world.server(Supplier::get);
            for (int i = 0; i < Tier.of(15, 300); i++) {
                put(server, "key", String.valueOf(thread).repeat(length));
                String read = world.get("key");
                assertThat(read.equals(read.substring(0, 1).repeat(length))).as("the object is whole").isTrue();
            }
        });
        assertThat(world.tables.chunks().size()).isEqualTo(2);
    }

    private void assertListing(Set<String> keys, Page.Query first) {
        List<String> expected = keys.stream().filter(key -> key.startsWith(first.prefix())).map(key -> {
            int end = first.delimiter().isEmpty() ? -1 : key.indexOf(first.delimiter(), first.prefix().length());
            return end < 0 ? key : key.substring(0, end) + first.delimiter();
        }).filter(item -> BY_BYTES.compare(item, first.after()) > 0).distinct().sorted(BY_BYTES).toList();
        List<String> listed = new ArrayList<>();
        for (String after = first.after(); after != null;) {
            Page<Head> page = world.store.list(BUCKET, new Page.Query(first.prefix(), first.delimiter(), after, first.limit()));
            assertThat(page.entries().size() + page.prefixes().size()).isEqualTo(Math.min(first.limit(), expected.size() - listed.size()));
            Stream.concat(page.entries().stream().map(Head::key), page.prefixes().stream()).sorted(BY_BYTES).forEach(listed::add);
            after = page.nextAfter();
        }
        assertThat(listed).as("%s", first).isEqualTo(expected);
    }

    private static boolean succeeds(Runnable request, ErrorCode otherwise) {
        try {
            request.run();
            return true;
        } catch (S3Exception e) {
            assertThat(e.code()).isEqualTo(otherwise);
            return false;
        }
    }

    private static String text(Random random, int length) {
        return random.ints(length, 0, LETTERS.size()).mapToObj(LETTERS::get).collect(Collectors.joining());
    }

    private static void inParallel(int threads, IntConsumer work) {
        IntStream.range(0, threads).mapToObj(thread -> CompletableFuture.runAsync(() -> work.accept(thread), Thread.ofVirtual()::start))
                .toList().forEach(CompletableFuture::join);
    }
}
