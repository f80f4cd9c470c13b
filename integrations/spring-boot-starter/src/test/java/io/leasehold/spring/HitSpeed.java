package io.leasehold.spring;

import com.google.common.base.Preconditions;
import com.google.common.collect.ImmutableMap;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Leasehold;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Jvm;
import io.leasehold.testsupport.Ports;
import io.leasehold.testsupport.rounds.Cell;
import io.leasehold.testsupport.rounds.Metric;
import io.leasehold.testsupport.rounds.Ratio;
import io.leasehold.testsupport.rounds.Results;
import io.leasehold.testsupport.rounds.Rounds;
import io.leasehold.testsupport.rounds.Trial;
import java.io.IOException;
import java.io.Serializable;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/// Measures the hits of a `@Cacheable` method over TCP and on the node's host, beside Spring Data Redis with Lettuce. Each has an
/// application process and its default settings, and they take turns.
///
/// `HitSpeed ARCHIVE/bin/leasehold REDIS-SERVER [--check]`
final class HitSpeed {
    private static final int THREADS = 16;
    private static final int KEYS = 2000;
    private static final int WARM_UP_TURNS = 15;
    private static final int TURNS = 9;
    private static final Duration TURN = Duration.ofSeconds(1);
    private static final Map<String, Double> TARGETS = ImmutableMap.of("TCP", 1.5, "one host", 5.0);
    private static final String RESULT = "hits a second: ";

    enum Value { RECORD, TEXT, TEN_RECORDS, MUTABLE_LIST }

    /// Redis's default encoding needs `Serializable`.
    record Book(String title, int edition, UUID copy) implements Serializable {
    }

    private HitSpeed() {
    }

    public static void main(String[] args) throws Exception {
        int nodePort = Ports.unused();
        int redisPort = Ports.unused();
        boolean holds = true;
        try {
            serve(nodePort, Jvm.launchedBy(Path.of(args[0]), "node").arguments("--memory", "256m", "--port", "" + nodePort).builder());
            serve(redisPort, new ProcessBuilder(args[1], "--bind", "127.0.0.1", "--port", "" + redisPort, "--save", ""));
            Map<String, Process> applications = new LinkedHashMap<>();
            for (String place : TARGETS.keySet()) {
                applications.put(place, Jvm.of(Application.class).arguments(place, "" + nodePort).start());
            }
            applications.put("redis", Jvm.of(Application.class).arguments("redis", "" + redisPort).start());
            for (Value value : Value.values()) {
                holds &= compare(value, applications);
            }
        } finally {
            ProcessHandle.current().children().forEach(ProcessHandle::destroy);
        }
        if (List.of(args).contains("--check") && !holds) {
            System.out.println("a ratio falls short of " + TARGETS);
            System.exit(1);
        }
    }

    private static void serve(int port, ProcessBuilder server) throws IOException {
        Process _ = server.redirectOutput(ProcessBuilder.Redirect.DISCARD).redirectError(ProcessBuilder.Redirect.INHERIT).start();
        Await.until(Duration.ofMinutes(1), "the server listens", () -> {
            try (Socket _ = new Socket(InetAddress.getLoopbackAddress(), port)) {
                return true;
            } catch (IOException _) {
                return false;
            }
        });
    }

    /// Prints the ratios, and returns whether they meet the targets.
    private static boolean compare(Value value, Map<String, Process> applications) throws Exception {
        Cell cell = Cell.of("Spring", "hits", value.name());
        Results results = Rounds.inTurns(applications.entrySet().stream().map(one -> new Trial(one.getKey(), cell,
                (_, sink) -> sink.add(Metric.RATE, turnOf(one.getValue(), value)))).toList(), WARM_UP_TURNS, TURNS, TURN, new Results());
        boolean holds = true;
        for (String place : TARGETS.keySet()) {
            Ratio ratio = results.advantage(place, "redis", cell, Metric.RATE).orElseThrow();
            System.out.printf(Locale.ROOT, "%-12s %-8s %,9.0f hits a second, %.2f times Spring Data Redis (%.2f to %.2f)%n", value, place,
                    results.median(place, cell, Metric.RATE), ratio.median(), ratio.low(), ratio.high());
            holds &= ratio.median() >= TARGETS.get(place);
        }
        return holds;
    }

    private static double turnOf(Process application, Value value) throws IOException {
        application.outputWriter().append(value + "\n").flush();
        return Double.parseDouble(application.inputReader().lines().filter(line -> line.startsWith(RESULT)).findFirst().orElseThrow()
                .substring(RESULT.length()));
    }

    static class Library {
        @Cacheable("books")
        public Object find(String kind, int number) {
            return switch (Value.valueOf(kind)) {
                case RECORD -> book(number);
                case TEXT -> book(number).toString();
                case TEN_RECORDS -> IntStream.range(number, number + 10).mapToObj(Library::book).toList();
                case MUTABLE_LIST -> IntStream.range(number, number + 10).mapToObj(Library::book)
                        .collect(Collectors.toCollection(ArrayList::new));
            };
        }

        private static Book book(int number) {
            return new Book("The title of book " + number, number, UUID.randomUUID());
        }
    }

    /// Runs a turn for each line of its input.
    @EnableCaching
    @AutoConfigurationPackage
    static final class Application {
        public static void main(String[] args) throws Exception {
            try (AnnotationConfigApplicationContext context = start(args[0], Integer.parseInt(args[1]));
                    ExecutorService pool = Executors.newFixedThreadPool(THREADS)) {
                for (String kind = IO.readln(); kind != null; kind = IO.readln()) {
                    IO.println(RESULT + turn(context.getBean(Library.class), kind, pool));
                }
            }
        }

        private static AnnotationConfigApplicationContext start(String subject, int port) {
            AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
            context.register(Application.class, Library.class);
            if (subject.equals("redis")) {
                context.registerBean(LettuceConnectionFactory.class, () -> new LettuceConnectionFactory("127.0.0.1", port));
                context.registerBean(CacheManager.class, () -> RedisCacheManager.create(context.getBean(LettuceConnectionFactory.class)));
            } else {
                DeviceOptions device = subject.equals("TCP") ? DeviceOptions.soft().withLinks(Link.TCP) : DeviceOptions.soft();
                context.registerBean(Leasehold.class, () -> Leasehold.builder().nodes("127.0.0.1:" + port)
                        .options(SessionOptions.defaults().withDevice(device)).connect());
                context.register(LeaseholdAutoConfiguration.class);
            }
            context.refresh();
            return context;
        }

        private static double turn(Library library, String kind, ExecutorService pool) throws Exception {
            List<Object> expected = IntStream.range(0, KEYS).mapToObj(number -> library.find(kind, number)).toList();
            long startNanos = System.nanoTime();
            Callable<Long> loop = () -> {
                long calls = 0;
                for (; System.nanoTime() - startNanos < TURN.toNanos(); calls++) {
                    int number = ThreadLocalRandom.current().nextInt(KEYS);
                    // Each run of the method makes another value.
                    Preconditions.checkState(library.find(kind, number).equals(expected.get(number)), "a call was no hit");
                }
                return calls;
            };
            long hits = 0;
            for (Future<Long> ended : pool.invokeAll(Collections.nCopies(THREADS, loop))) {
                hits += ended.get();
            }
            return 1e9 * hits / (System.nanoTime() - startNanos);
        }
    }
}
