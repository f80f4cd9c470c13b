package io.leasehold.examples.faas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.Lease;
import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.LeaseRequest;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.testsupport.Jvm;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The chain, as `bin/leasehold example faas` runs it, and what a function cannot do.
@Timeout(value = 180, unit = TimeUnit.SECONDS)
@Tag("system")
final class FaasTest {
    private static final int PATIENCE_SECONDS = 120;

    @TempDir
    Path directory;

    private final List<Process> started = new ArrayList<>();

    @AfterEach
    void endProcesses() {
        started.forEach(Process::destroyForcibly);
    }

    @Test
    @Tag("long")
    void thumbnailIsTheOneThatOneProcessMakes_andAFunctionThatTriesAnythingElseIsRefused() throws Exception {
        Path picture = Files.write(directory.resolve("picture.png"), Faas.drawn());
        Path thumbnail = directory.resolve("thumbnail.png");
        Process run = start("--snoop", picture.toString(), thumbnail.toString());
        String output = output(run);
        assertThat(output).contains("the same as one process makes alone").doesNotContain("NOT").containsPattern("decode +[0-9,]+ ms")
                .containsPattern("read link 0 +refused: AccessDeniedException").containsPattern("do without leases +refused: ");
        assertThat(exitCode(run)).as(output).isZero();
        assertThat(Files.readAllBytes(thumbnail)).isEqualTo(Stage.applyAll(Faas.drawn()));
        assertThat(ImageIO.read(new ByteArrayInputStream(Files.readAllBytes(thumbnail))))
                .satisfies(image -> assertThat(List.of(image.getWidth(), image.getHeight())).containsExactly(128, 96));
    }

    @Test
    void aFunctionHasTheRightsOfItsStageAndNoOthers() {
        try (Platform platform = Platform.start()) {
            for (Stage stage : Stage.values()) {
                String principal = platform.hand(stage);
                try (Session session = Function.connect(platform.address(), principal)) {
                    Map<String, String> ends =
                            Snoop.tryEverything(session, stage.ordinal(), IntStream.range(0, 4).mapToObj(platform::place).toList());
                    assertThat(ends).hasSizeGreaterThan(15).allSatisfy((_, end) -> assertThat(end).startsWith("refused: "));
                    assertThat(ends).containsEntry("allocate memory", "refused: AccessDeniedException")
                            .containsEntry("read under the lease on its output", "refused: AccessDeniedException")
                            .containsEntry("read behind its input", "refused: OutOfBoundsException");
                }
            }
        }
    }

    @Test
    void theChainMakesTheSameThumbnailWithEachAccess() throws IOException {
        byte[] picture = Faas.drawn();
        byte[] expected = Stage.applyAll(picture);
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(64 << 20).allowingUnprotected());
                Session session = Session.connect(node.address().toString(), SessionOptions.defaults())) {
            for (Access access : List.of(Access.unprotected(session), Access.byCalls(session), Access.leased(session))) {
                assertThat(new Thumbnails(session, access, 8 << 20).run(picture)).isEqualTo(expected);
            }
        }
    }

    @Test
    void rightsEndWithTheStage() {
        try (Platform platform = Platform.start()) {
            String principal = platform.hand(Stage.DECODE);
            try (Session session = Function.connect(platform.address(), principal)) {
                session.acquire(Function.toRead(platform.place(0))).close();
                platform.withdraw(principal);
                assertThatThrownBy(() -> session.acquire(Function.toRead(platform.place(0)))).isInstanceOf(AccessDeniedException.class);
            }
            try (Session stranger = Function.connect(platform.address(), "decode")) {
                assertThatThrownBy(() -> stranger.acquire(Function.toRead(platform.place(0)))).isInstanceOf(AccessDeniedException.class);
            }
        }
    }

    /// The snooper finds out if something is not refused.
    @Test
    void whatIsNotRefusedIsSaid() {
        try (Platform platform = Platform.start()) {
            String principal = platform.hand(Stage.DECODE);
            try (Session session = Function.connect(platform.address(), principal)) {
                List<Function.Place> links = IntStream.range(0, 4).mapToObj(platform::place).toList();
                List<Function.Place> turned = List.of(links.get(0), links.get(1), links.get(0), links.get(1));
                assertThat(Snoop.tryEverything(session, 0, turned)).containsEntry("read link 2", "NOT REFUSED")
                        .containsEntry("write link 3", "NOT REFUSED");
            }
        }
    }

    @Test
    void framesAreAsDrawn() {
        try (Platform platform = Platform.start()) {
            String principal = platform.hand(Stage.DECODE);
            Frame frame = new Frame(2, 0x01020304, new byte[] {5, 6, 7});
            try (Session session = Function.connect(platform.address(), principal);
                    Lease output = session.acquire(Function.toWrite(platform.place(1)))) {
                frame.write(Range.of(output));
            }
            String reader = platform.hand(Stage.THUMBNAIL);
            try (Session session = Function.connect(platform.address(), reader);
                    Lease input = session.acquire(LeaseRequest.of(platform.place(1).address(), 64, Set.of(AccessRight.READ),
                            LeaseMode.SHARED, Function.TERM)); Arena arena = Arena.ofConfined()) {
                MemorySegment bytes = arena.allocate(Frame.HEADER_BYTES + 3);
                input.read(0, bytes);
                ValueLayout.OfInt layout = ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);
                assertThat(IntStream.of(0, 4, 8, 12).map(at -> bytes.get(layout, at))).containsExactly(3, 2, 0x01020304, 0);
                assertThat(bytes.asSlice(16).toArray(ValueLayout.JAVA_BYTE)).containsExactly(5, 6, 7);
                assertThat(Frame.read(Range.of(input))).usingRecursiveComparison().isEqualTo(frame);
            }
        }
    }

    @Test
    @Tag("long")
    void saysWhatIsWrong() throws Exception {
        Path text = Files.writeString(directory.resolve("text"), "no picture");
        for (Map.Entry<List<String>, String> wrong : Map.of(List.of("--nonsense"), "Unknown option", List.of("no-such-file"),
                "cannot read the file", List.of("a", "b", "c"), "there are 3 files").entrySet()) {
            Process run = start(wrong.getKey().toArray(String[]::new));
            assertThat(output(run)).contains("faas: ", wrong.getValue(), "Usage");
            assertThat(exitCode(run)).isEqualTo(2);
        }
        Process run = start(text.toString());
        assertThat(output(run)).contains("the picture's format is unknown").contains("decode (process ");
        assertThat(exitCode(run)).isEqualTo(1);
    }

    private Process start(String... arguments) throws IOException {
        Process process = Jvm.of(Faas.class).shortLived().arguments(arguments).builder().redirectErrorStream(true).start();
        started.add(process);
        return process;
    }

    private static String output(Process process) throws IOException {
        return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    private static int exitCode(Process process) throws InterruptedException {
        assertThat(process.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS)).as("it ends").isTrue();
        return process.exitValue();
    }
}
