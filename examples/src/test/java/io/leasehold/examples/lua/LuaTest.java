package io.leasehold.examples.lua;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Leasehold;
import io.leasehold.testsupport.Jvm;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Compares the example with the program `lua5.4`. The tests fail if that or its library is missing.
@EnabledOnOs(OS.LINUX)
@Timeout(180)
@Tag("system")
final class LuaTest {
    private final List<Process> started = new ArrayList<>();

    @TempDir
    private Path directory;

    private record Outcome(int status, String out, String err) {
    }

    @AfterEach
    void stop() {
        started.forEach(Process::destroyForcibly);
    }

    private Process start(List<String> command) throws IOException {
        started.add(new ProcessBuilder(command).directory(directory.toFile()).redirectError(directory.resolve("err").toFile()).start());
        return started.getLast();
    }

    private Outcome finish(Process process) throws Exception {
        process.getOutputStream().close();
        String out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Outcome(process.waitFor(), out, Files.readString(directory.resolve("err")));
    }

    private static List<String> example(Class<?> main, String options, String... script) {
        return Jvm.of(main).shortLived().arguments(options.split(" ", -1)).arguments(script).command();
    }

    private String resource(String name) throws IOException {
        try (InputStream source = LuaTest.class.getResourceAsStream("/lua/" + name)) {
            Files.copy(source, directory.resolve(name));
        }
        return name;
    }

    private String script(String source) throws IOException {
        return Files.writeString(directory.resolve("script.lua"), source).getFileName().toString();
    }

    private Outcome assertAlike(Class<?> main, String options, String... script) throws Exception {
        Outcome expected = finish(start(Stream.concat(Stream.of("lua5.4"), Stream.of(script)).toList()));
        assertThat(finish(start(example(main, options, script)))).isEqualTo(expected);
        return expected;
    }

    @Test
    void aHeapOfTenTimesTheCache() throws Exception {
        String source = "local t = {} for i = 1, 3000 do t[i] = ('x'):rep(900) .. i end local all, file = table.concat(t), io.tmpfile()"
                + " assert(file:write(all)):seek('set') print(file:read(#all) == all, ...) error(t[1]:sub(-3))";
        assertThat(assertAlike(Lua.class, "--memory 32m --resident 256k", script(source), "two words", "--stats").out())
                .isEqualTo("true\ttwo words\t--stats\n");
    }

    @ParameterizedTest
    @Tag("long")
    @CsvSource({"language.lua, --resident 8m, 80", "files.lua, --resident 8m, 80",
        "language.lua, --no-fast-paths --memory 32m --resident 1m, 2", "files.lua, --no-fast-paths --memory 32m --resident 200k, 2"})
    void largerHeaps_andUpcallsAlone(String name, String options, String mebibytes) throws Exception {
        assertThat(assertAlike(Lua.class, options, resource(name), mebibytes).status()).isZero();
    }

    @Test
    @Tag("long")
    void theKernelCountsNoMoreThanTheLimit() throws Exception {
        Outcome outcome = finish(start(example(Lua.class, "--memory 64m --resident 2m", resource("resident.lua"), "20")));
        assertThat(outcome.err()).isEmpty();
        assertThat(Integer.parseInt(outcome.out().strip())).isBetween(1024, 2048);
    }

    @ParameterizedTest
    @Tag("long")
    @ValueSource(strings = {"local function f() error('boom') end io.write('before') f()", "error({})", "x = = 1",
        "error(setmetatable({}, {__tostring = function() return 'told' end}))", "io.write('buffered') os.exit(7)"})
    void errorsAndExitsAreAlike(String source) throws Exception {
        assertThat(assertAlike(Lua.class, "--memory 16m", script(source)).status()).isNotZero();
    }

    @Test
    @Tag("long")
    void aFullNodeIsALuaError() throws Exception {
        String source = "local t = {} print(pcall(function() while true do t[#t + 1] = ('x'):rep(900) .. #t end end)) t = nil"
                + " collectgarbage() print(#('y'):rep(1e6))";
        assertThat(finish(start(example(Lua.class, "--memory 16m", script(source)))))
                .isEqualTo(new Outcome(0, "false\tnot enough memory\n1000000\n", ""));
    }

    @Test
    @Tag("long")
    @Timeout(360)
    void aReplicatedHeapOutlivesItsLeader() throws Exception {
        String script = script("local t = {} for i = 1, 6000 do t[i] = ('x'):rep(900) .. i end os.execute('echo') io.read() local sum = 0"
                + " for i = 1, #t do t[i] = t[i]:reverse() sum = sum * 31 + t[i // 2 + 1]:byte() end print(sum, #table.concat(t))");
        Outcome expected = finish(start(List.of("lua5.4", script)));
        try (TestCluster cluster = TestCluster.durable(directory, 3).memory(128 << 20).inProcesses().startAll()) {
            Leasehold client = cluster.connect();
            Process lua = start(example(Lua.class, "--resident 1m --replicas 3 --node " + cluster.list(), script));
            assertThat(lua.getInputStream().read()).isEqualTo('\n');

            cluster.kill(client.members().list().getFirst().replicas().getLast().leader());

            Outcome outcome = finish(lua);
            assertThat("\n" + outcome.out()).as(outcome.err()).isEqualTo(expected.out());
            assertThat(outcome.status()).isZero();
            assertThat(client.list()).isEmpty();
        }
    }

    @Test
    @Tag("long")
    void aLostNodeEndsTheScript() throws Exception {
        Process process;
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(32 << 20))) {
            process = start(example(Lua.class, "--resident 64k --node " + node.address(),
                    script("local s = ('x'):rep(1e6) io.write('so far') os.execute('echo') io.read() print(s:find('y', 1, true))")));
            assertThat(process.getInputStream().read()).isEqualTo('\n');
        }
        Outcome outcome = finish(process);
        assertThat(outcome.status()).isOne();
        assertThat(outcome.out()).isEqualTo("so far");
        assertThat(outcome.err()).contains("lua: the script cannot go on: ");
    }

    @Test
    @Tag("long")
    void aSignalEndsAScriptThatWaitsForInput() throws Exception {
        Process process = start(example(Lua.class, "--memory 16m", script("print() io.stdout:flush() io.read()")));
        assertThat(process.getInputStream().read()).isEqualTo('\n');
        // Process.destroy would also close the input.
        process.toHandle().destroy();
        assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
        assertThat(process.exitValue()).isEqualTo(143);
    }

    /// It would hang if Java code, such as an upcall, waited for a page while a collection was pending.
    @ParameterizedTest
    @Tag("long")
    @CsvSource({"language.lua, 1m", "files.lua, 200k"})
    void frequentCollectionsDoNotStallIt(String name, String resident) throws Exception {
        assertThat(assertAlike(Collecting.class, "--memory 32m --resident " + resident, resource(name), "2").status()).isZero();
    }

    /// The example, with a full collection 30 ms after the end of each.
    static final class Collecting {
        private Collecting() {
        }

        public static void main(String[] arguments) {
            Thread.ofPlatform().daemon().start(() -> {
                while (true) {
                    System.gc();
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(30));
                }
            });
            Lua.main(arguments);
        }
    }
}
