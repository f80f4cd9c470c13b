package io.leasehold.examples;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.Lease;
import io.leasehold.lease.RemoteAddress;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.RemoteQueue;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// What the README shows compiles and runs, and the tests that it names and the files that it links to exist.
final class ReadmeTest {
    private static final Path ROOT = Path.of("..");
    private static final Pattern CODE = Pattern.compile("(?s)```java\n(.*?)\n```");
    private static final Pattern RUN_HERE = Pattern.compile("(?s)// From the README:\n(.*?)\n *// Up to here.");
    private static final Pattern PROPERTY = Pattern.compile("`(p\\d\\d_\\w+)`");
    private static final Pattern RELATIVE_LINK = Pattern.compile("]\\(([^):#]+)[)#]");
    private static final Pattern TEST_NAME = Pattern.compile("`(\\w+(?:Test|Properties))`");

    @Test
    @Timeout(60)
    void codeRuns() throws InterruptedException {
        // From the README:
        try (Leasehold client = Leasehold.embedded()) {  // or Leasehold.connect("db1:7471")
            RemoteHashMap<String, Long> stock = client.map("stock", Codec.UTF_8, Codec.LONG).open();
            RemoteQueue<String> orders = client.queue("orders", Codec.UTF_8).open();
            stock.put("apples", 10L);                 // a ConcurrentMap
            orders.put("apples");                     // a BlockingQueue
            stock.merge(orders.take(), -1L, Long::sum);

            RemoteAddress page = client.session().allocate(4096);
            try (Lease lease = client.session().acquireWrite(page, 4096, Duration.ofSeconds(1))) {
                lease.compareAndSwap(0, 0, 42);
                lease.fetchAndAdd(8, 1);
                lease.extend(Duration.ofSeconds(1));  // one compare-and-swap: the node's CPU takes no part
            }                                         // the key is dead when close() returns
        }
        // Up to here.
    }

    @Test
    void codeIsWhatRunsHere() throws IOException {
        assertThat(first(CODE, "README.md")).isEqualTo(first(RUN_HERE,
                "examples/src/test/java/io/leasehold/examples/ReadmeTest.java").stripIndent());
    }

    @Test
    void namedTestsExist() throws IOException {
        List<Path> sources = testSources();
        assertThat(all(TEST_NAME)).allMatch(name -> sources.stream().anyMatch(file -> file.endsWith(name + ".java")), "is a test class");
    }

    @Test
    void namedPropertiesExist() throws IOException {
        String contract = Files.readString(
                testSources().stream().filter(file -> file.endsWith("LeaseContract.java")).findFirst().orElseThrow());
        assertThat(all(PROPERTY)).allSatisfy(name -> assertThat(contract).contains("void " + name + "("));
    }

    @Test
    void linkedFilesExist() throws IOException {
        assertThat(RELATIVE_LINK.matcher(Files.readString(ROOT.resolve("README.md"))).results().map(found -> found.group(1)))
                .isNotEmpty().allSatisfy(link -> assertThat(ROOT.resolve(link)).exists());
    }

    private static List<Path> testSources() throws IOException {
        List<Path> sources = new ArrayList<>();
        for (Path parent : List.of(ROOT, ROOT.resolve("integrations"), ROOT.resolve("verification"))) {
            try (DirectoryStream<Path> modules = Files.newDirectoryStream(parent, module -> Files.exists(module.resolve("src/test")))) {
                for (Path module : modules) {
                    try (Stream<Path> files = Files.walk(module.resolve("src/test"))) {
                        files.forEach(sources::add);
                    }
                }
            }
        }
        return sources;
    }

    /// What the README names, and the page that says what is verified.
    private static Set<String> all(Pattern name) throws IOException {
        Set<String> names = new TreeSet<>();
        for (String file : List.of("README.md", "docs/design/VERIFICATION.md")) {
            name.matcher(Files.readString(ROOT.resolve(file))).results().map(found -> found.group(1)).forEach(names::add);
        }
        return names;
    }

    private static String first(Pattern pattern, String file) throws IOException {
        String text = Files.readString(ROOT.resolve(file));
        return pattern.matcher(text).results().map(found -> found.group(1)).findFirst().orElseThrow();
    }
}
