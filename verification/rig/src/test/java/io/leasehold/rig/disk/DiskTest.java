package io.leasehold.rig.disk;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import com.google.common.io.MoreFiles;
import io.leasehold.rig.Child;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Jvm;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.IntUnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// The simulated disk, under a JVM that does what it is told.
@EnabledOnOs(OS.LINUX)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
final class DiskTest {
    private static final Duration HANG = Duration.ofSeconds(60);
    private static Path library;

    private Path home;
    private Disk disk;
    private Child child;
    private BufferedReader responses;

    /// Carries out each line of its input, and prints `ok` or the failure. A line that begins with `&` gets a thread of its own.
    static final class Shell {
        private Shell() {
        }

        public static void main(String[] arguments) {
            new BufferedReader(new InputStreamReader(System.in, ISO_8859_1)).lines().forEach(line -> {
                Runnable command = () -> System.out.println(respond(Path.of(arguments[0]), line.replace("&", "")));
                if (line.startsWith("&")) {
                    new Thread(command).start();
                } else {
                    command.run();
                }
            });
        }

        private static String respond(Path root, String line) {
            List<String> words = Splitter.on(' ').splitToList(line);
            Path path = root.resolve(words.get(1));
            try {
                switch (words.getFirst()) {
                    case "put" -> Files.writeString(path, words.get(2));
                    case "append" -> Files.writeString(path, words.get(2), APPEND);
                    case "mkdir" -> Files.createDirectory(path);
                    case "move" -> Files.move(path, root.resolve(words.get(2)), StandardCopyOption.ATOMIC_MOVE);
                    case "delete" -> Files.delete(path);
                    case "delete-all" -> MoreFiles.deleteRecursively(path);
                    default -> onChannel(path, words);
                }
                return "ok";
            } catch (IOException e) {
                return e.toString();
            }
        }

        private static void onChannel(Path path, List<String> words) throws IOException {
            try (FileChannel file = Files.isDirectory(path) ? FileChannel.open(path) : FileChannel.open(path, CREATE, WRITE)) {
                switch (words.getFirst()) {
                    case "sync" -> file.force(false);
                    case "cut" -> file.truncate(Long.parseLong(words.get(2)));
                    case "write" -> file.write(ISO_8859_1.encode(words.get(3)), Long.parseLong(words.get(2)));
                    case "gather" -> file.write(new ByteBuffer[] {ISO_8859_1.encode(words.get(2)), ISO_8859_1.encode(words.get(3))});
                    case "count" -> {
                        for (long count = 1; ; count++) {
                            file.write(ByteBuffer.allocate(Long.BYTES).putLong(0, count));
                            file.force(false);
                            System.out.println(count);
                        }
                    }
                    default -> throw new IllegalArgumentException(words.toString());
                }
            }
        }
    }

    @BeforeAll
    static void compile(@TempDir Path directory) throws IOException {
        library = Disk.compileLibrary(directory);
    }

    @BeforeEach
    void makeDisk(@TempDir Path directory) throws IOException {
        home = directory;
        disk = new Disk(home);
        start();
    }

    private void start() throws IOException {
        ProcessBuilder command = Child.small(Jvm.of(Shell.class)).arguments(disk.medium().files().toString()).builder();
        command.environment().putAll(disk.environment(library));
        child = new Child(command);
        responses = child.process().inputReader(ISO_8859_1);
    }

    @AfterEach
    void kill() throws InterruptedException {
        child.kill();
    }

    private String ask(String command) throws IOException {
        child.tell(command);
        return responses.readLine();
    }

    private void run(String... commands) throws IOException {
        for (String command : commands) {
            assertThat(ask(command)).as(command).isEqualTo("ok");
        }
    }

    private void beginToHang(String command) {
        disk.hangAfter(0);
        child.tell("&" + command);
        Await.until(HANG, "the sync hangs", () -> disk.hits() == 1);
    }

    /// The contents of the files by their paths, and `/` for a directory.
    private Map<String, String> after(Loss loss) throws IOException, InterruptedException {
        child.kill();
        disk.medium().losePower(loss);
        Path root = disk.medium().files();
        Map<String, String> found = new TreeMap<>();
        try (Stream<Path> paths = Files.walk(root)) {
            for (Path path : paths.skip(1).toList()) {
                found.put(root.relativize(path).toString(), Files.isDirectory(path) ? "/" : Files.readString(path, ISO_8859_1));
            }
        }
        return found;
    }

    /// Keeps all contents, and the version of each directory that `choice` selects by their number.
    private static Loss keeping(IntUnaryOperator choice) {
        return new Loss() {
            @Override
            public <T> T names(List<T> versions) {
                return versions.get(choice.applyAsInt(versions.size()));
            }

            @Override
            public byte[] contents(byte[] synced, byte[] written) {
                return written;
            }
        };
    }

    @Test
    void contentsAndSizesCountOnlyAfterASyncOfTheirFile() throws Exception {
        run("put never x", "put late abc", "sync late", "append late def", "write late 0 X", "put cut abc", "sync cut", "cut cut 1",
                "put all abcdef", "sync all", "append all g", "sync all", "write all 3 D", "sync all", "gather all A B", "sync all",
                "put hole abcdef", "sync hole", "put hole x", "write hole 3 y", "sync hole", "sync .");

        assertThat(after(Loss.TOTAL)).isEqualTo(Map.of("never", "", "late", "abc", "cut", "abc", "all", "ABcDefg", "hole", "x\0\0y"));
    }

    @Test
    void namesCountOnlyAfterASyncOfTheirDirectory() throws Exception {
        run("put vote 1", "sync vote", "put gone 2", "sync gone", "mkdir d", "put d/f 3", "sync d/f", "sync d", "mkdir e", "sync .",
                "put draft 4", "sync draft", "move draft vote", "delete gone", "delete-all d", "put e/new 5", "sync e/new",
                "mkdir orphan", "put orphan/f 6", "sync orphan/f", "sync orphan");
        disk.medium().trim();

        assertThat(after(Loss.TOTAL)).isEqualTo(Map.of("vote", "1", "gone", "2", "d", "/", "d/f", "3", "e", "/"));

        start();
        run("put draft 4", "sync draft", "move draft vote", "delete gone", "move d e/d", "sync e", "sync .");
        assertThat(after(Loss.TOTAL)).isEqualTo(Map.of("vote", "4", "e", "/", "e/d", "/", "e/d/f", "3"));
    }

    @Test
    void unsyncedNamesMaySurviveUpToAnyMoment() throws Exception {
        List<Map<String, String>> outcomes = new ArrayList<>();
        for (int version = 0; version < 4; version++) {
            int chosen = version;
            run("put a 1", "move a b", "put c 2");
            outcomes.add(after(keeping(_ -> chosen)));
            MoreFiles.deleteDirectoryContents(disk.medium().files());
            disk.medium().syncAll();
            start();
        }
        assertThat(outcomes).containsExactly(Map.of(), Map.of("a", "1"), Map.of("b", "1"), Map.of("b", "1", "c", "2"));
    }

    @Test
    void aFileThatHasLeftOneDirectoryIsInTheOther() throws Exception {
        run("mkdir a", "mkdir b", "mkdir c", "put a/f 1", "sync a/f", "sync a", "sync .", "move a/f b/f", "move b/f c/f", "put c/g 2",
                "sync b");
        assertThat(after(Loss.TOTAL)).isEqualTo(Map.of("a", "/", "b", "/", "c", "/", "a/f", "1", "c/f", "1"));
    }

    @Test
    void aKillLosesNothing_butMakesNothingDurable() throws Exception {
        run("put a 1", "put b 2", "sync .");
        beginToHang("sync a");
        child.kill();
        disk.heal();
        start();
        run("append b 3", "sync b");

        assertThat(disk.medium().files().resolve("a")).hasContent("1");
        assertThat(after(Loss.TOTAL)).isEqualTo(Map.of("a", "", "b", "23"));
    }

    @Test
    void aSyncCoversOnlyWhatCameBeforeIt() throws Exception {
        run("put a 1");
        for (List<String> pair : List.of(List.of("sync a", "append a 2"), List.of("sync .", "put b 3"))) {
            beginToHang(pair.getFirst());
            run(pair.getLast());
            disk.heal();
            assertThat(responses.readLine()).isEqualTo("ok");
        }
        assertThat(after(Loss.TOTAL)).isEqualTo(Map.of("a", "1"));
    }

    @Test
    void aKillAmongSyncsKeepsEachThatHasReturned() throws Exception {
        run("put log x", "sync .");
        child.tell("count log");
        long returned = Long.parseLong(responses.lines().skip(500).findFirst().orElseThrow());
        child.kill();
        returned += responses.lines().count();

        ByteBuffer log = ISO_8859_1.encode(after(Loss.TOTAL).get("log"));
        assertThat(log.remaining() / (long) Long.BYTES).isBetween(returned, returned + 1);
        for (long count = 1; log.hasRemaining(); count++) {
            assertThat(log.getLong()).isEqualTo(count);
        }
    }

    @Test
    void faultsReachTheProgram() throws Exception {
        run("put a 12", "sync a", "sync .", "write a 0 x");
        disk.failSyncs();
        assertThat(List.of(ask("sync a"), ask("sync ."))).allMatch(response -> response.contains("Input/output error"));
        disk.fill();
        assertThat(ask("append a 3")).contains("No space left");
        run("write a 1 y", "put ../elsewhere 1");
        disk.hangDirectories();
        run("sync a");
        disk.slowDown(Duration.ofMillis(50));
        long beginNanos = System.nanoTime();
        run("sync a");

        assertThat(Duration.ofNanos(System.nanoTime() - beginNanos)).isGreaterThanOrEqualTo(Duration.ofMillis(50));
        assertThat(after(Loss.TOTAL)).as("the bytes of the failed sync are lost").isEqualTo(Map.of("a", "1y"));
    }

    @Test
    void theRecordForgetsWhatCannotComeBack() throws Exception {
        run("put a 1", "sync a", "put b 2", "sync b", "sync .", "delete a", "sync .");
        disk.medium().trim();

        assertThat(MoreFiles.listFiles(home.resolve("record/images"))).hasSize(1);
        assertThat(after(keeping(count -> count - 1))).isEqualTo(Map.of("b", "2"));
    }

    @Test
    void aPartialLossKeepsAnyOfTheSectors_andAnySizeBetween() {
        int sector = Loss.SECTOR_BYTES;
        byte[] synced = ("s".repeat(sector) + "o".repeat(sector)).getBytes(ISO_8859_1);
        byte[] written = ("s".repeat(sector) + "n".repeat(3 * sector)).getBytes(ISO_8859_1);
        Loss loss = Loss.partial(new SplittableRandom(1));
        Set<String> outcomes = new HashSet<>();
        for (int trial = 0; trial < 2_000; trial++) {
            // A sector that is not uniform stays long, and matches nothing below.
            outcomes.add(new String(loss.contents(synced, written), ISO_8859_1).replace('\0', '0').replaceAll("(.)\\1{511}", "$1"));
        }
        assertThat(outcomes).containsExactlyInAnyOrder("so", "sn", "so0", "son", "sn0", "snn",
                "so00", "so0n", "son0", "sonn", "sn00", "sn0n", "snn0", "snnn");
    }
}
