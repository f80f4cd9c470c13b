package io.leasehold.examples;

import com.google.common.base.Preconditions;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteHashMap;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Several processes read one table from their node's memory, without a request. Another has a stray pointer into that memory. The kernel
/// ends it, and the table stays whole. It needs Linux.
public final class SharedTable {
    private static final int ENTRIES = 100_000;
    private static final int READERS = 2;
    private static final Duration READING = Duration.ofSeconds(2);
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private SharedTable() {
    }

    /// Runs it; takes no arguments. Its child processes get their role and the node's address.
    public static void main(String[] args) throws IOException, InterruptedException {
        if (args.length == 0) {
            lead();
            return;
        }
        try (Leasehold client = Leasehold.connect(args[1]); RemoteHashMap<Integer, Long> prices = prices(client)) {
            RemoteHashMap.ReadPath path = prices.readPath();
            Preconditions.checkState(path.isMapped(), "this process reads %s", path);
            if (args[0].equals("reader")) {
                read(prices);
            } else {
                scribble();
            }
        }
    }

    private static RemoteHashMap<Integer, Long> prices(Leasehold client) {
        return client.map("prices", Codec.INT, Codec.LONG).open();
    }

    private static long priceOf(int article) {
        return 100 + 7L * article;
    }

    private static void lead() throws IOException, InterruptedException {
        try (NodeProcess node = NodeProcess.start(64, ""); Leasehold client = Leasehold.connect(node.address())) {
            Map<Integer, Long> all = IntStream.range(0, ENTRIES).boxed().collect(Collectors.toMap(key -> key, SharedTable::priceOf));
            RemoteHashMap<Integer, Long> prices = prices(client);
            prices.putAll(all);

            // Without these options the JVM would write a report of its crash.
            try (ChildProcess faulty = start("faulty", node,
                    Map.of("JDK_JAVA_OPTIONS", "-XX:+SuppressFatalErrorMessage -XX:-CreateCoredumpOnCrash"))) {
                System.out.println("The faulty process " + faulty.awaitFirstLine(PATIENCE) + ".");
                Optional<ProcessHandle> _ = ProcessHandle.of(faulty.pid()).map(process -> process.onExit().join());
                System.out.println(faulty.hasSucceeded() ? "Nothing has stopped it." : "The kernel has refused that, and ended it.");
            }

            List<ChildProcess> readers = new ArrayList<>();
            try {
                for (int i = 0; i < READERS; i++) {
                    readers.add(start("reader", node, Map.of()));
                }
                for (ChildProcess reader : readers) {
                    System.out.println("Process " + reader.pid() + " " + reader.awaitFirstLine(PATIENCE) + ".");
                    reader.awaitEnd(PATIENCE);
                }
            } finally {
                readers.forEach(ChildProcess::close);
            }
            Preconditions.checkState(all.equals(new HashMap<>(prices)), "the table is damaged");
            System.out.println("All " + ENTRIES + " entries are intact.");
        }
    }

    private static ChildProcess start(String role, NodeProcess node, Map<String, String> environment) throws IOException {
        return ChildProcess.start(role, SharedTable.class.getName(), List.of(role, node.address()), environment);
    }

    private static void read(RemoteHashMap<Integer, Long> prices) {
        long startNanos = System.nanoTime();
        long reads = 0;
        for (; System.nanoTime() - startNanos < READING.toNanos(); reads += ENTRIES) {
            for (int article = 0; article < ENTRIES; article++) {
                Long price = prices.get(article);
                Preconditions.checkState(price != null && price == priceOf(article), "article %s has a wrong price", article);
            }
        }
        System.out.printf(Locale.ROOT, "has checked %,d prices, in %.2f microseconds each%n", reads,
                (System.nanoTime() - startNanos) / 1e3 / reads);
    }

    /// Does what a bug in native code might.
    @SuppressWarnings("restricted")
    private static void scribble() throws IOException {
        String mapping = Files.readAllLines(Path.of("/proc/self/maps")).stream().filter(line -> line.contains("leasehold-pages"))
                .findFirst().orElseThrow();
        String address = mapping.substring(0, mapping.indexOf('-'));
        System.out.println("writes to the table's memory at 0x" + address);
        MemorySegment.ofAddress(Long.parseUnsignedLong(address, 16)).reinterpret(Long.BYTES).set(ValueLayout.JAVA_LONG, 0, -1);
    }
}
