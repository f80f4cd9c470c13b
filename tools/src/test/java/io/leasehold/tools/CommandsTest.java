package io.leasehold.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.google.gson.JsonParser;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.QueueOptions;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Ports;
import io.leasehold.tools.types.SizedStructure;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The commands on structures, at a real node.
@Timeout(60)
@Tag("system")
final class CommandsTest {
    @AutoClose
    private final MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(64 << 20)
            .withPolicy((principal, _, rights) -> !principal.equals("reader") || !rights.contains(AccessRight.WRITE)));
    @AutoClose
    private final Leasehold client = Leasehold.connect(node.address().toString());
    private final Shell shell = new Shell(node.address().host() + ":" + node.address().port());

    @Test
    void aMapIsWrittenReadAndDestroyed() {
        assertThat(shell.ok("put", "m", "k", "@grüß")).isEmpty();
        shell.ok("put", "--ttl", "1h", "m", "brief", "--", "--json");
        assertThat(client.map("m", Codec.UTF_8, Codec.UTF_8).open()).containsEntry("k", "@grüß").containsEntry("brief", "--json");
        assertThat(shell.ok("get", "m", "k")).isEqualTo("@grüß");
        assertThat(shell.ok("scan", "m").lines()).containsExactlyInAnyOrder("k\t@grüß", "brief\t--json");
        assertThat(shell.ok("scan", "--limit", 1, "m")).hasLineCount(1);
        assertThat(shell.ok("scan", "--json", "m")).containsPattern("\"--json\",\"ttlMillis\":3\\d{6}}").contains("ß\",\"ttlMillis\":0}");
        assertThat(shell.ok("ls")).hasLineCount(2).containsPattern("m +map +utf-8, utf-8");
        assertThat(shell.ok("info", "m").lines()).contains("kind: map", "size: 2");
        assertThat(shell.ok("info")).containsPattern("node 0 uses .* of its Java heap").containsPattern("\\nbookkeeping +- +- +[1-9]");
        assertThat(shell.ok("info", "--json")).containsPattern("\"purposes\":\\{\"bookkeeping\":[1-9]");
        assertThat(shell.ok("remove", "--json", "m", "k")).isEqualTo("{\"removed\":true}");
        shell.fails(3, "no key 'k'", "get", "m", "k");
        shell.fails(3, "no key 'k'", "remove", "m", "k");
        shell.ok("destroy", "m");
        shell.fails(3, "no structure 'm'", "scan", "m");
        assertThat(shell.ok("ls", "--json")).isEmpty();
    }

    @Test
    void aTopicIsPublishedToWatchedDumpedAndDestroyed(@TempDir Path directory) {
        var topic = client.topic("news", Codec.UTF_8).open();
        CompletableFuture<String> watched =
                CompletableFuture.supplyAsync(() -> shell.ok("watch", "--limit", 1, "news"), Thread.ofPlatform()::start);
        Await.until(Duration.ofMinutes(1), "the command has printed a message", () -> topic.publish("early") > 0 && watched.isDone());
        assertThat(watched.join()).isEqualTo("published\tearly");
        // So short a history could have overtaken the command.
        client.topic("news", Codec.UTF_8).history(2).open().close();
        long before = topic.publish("first");
        assertThat(shell.ok("push", "news", "second")).isEqualTo(String.valueOf(topic.lastPosition()));
        assertThat(shell.ok("ls")).containsPattern("news +topic");
        assertThat(shell.ok("info", "news").lines()).contains("size: 2");
        Path dump = directory.resolve("news.dump");
        shell.ok("dump", dump);
        shell.ok("destroy", "news");
        shell.ok("restore", dump);

        var restored = client.topic("news", Codec.UTF_8).mustExist().open();
        restored.publish("third");
        List<String> heard = new CopyOnWriteArrayList<>();
        restored.subscribeAfter(before, (text, _) -> heard.add(text), () -> heard.add("gap")).catchUp();
        assertThat(heard).containsExactly("second", "third");
        assertThat(restored.size()).isEqualTo(2);
    }

    @Test
    void aQueueKeepsItsOrderAndItsBound() {
        client.queue("q", Codec.LONG).options(QueueOptions.bounded(2)).open().add(1L);
        shell.ok("push", "q", -2);
        shell.fails(5, "is full", "push", "--wait", "10ms", "q", 3);
        assertThat(shell.ok("info", "--json", "q")).contains("\"kind\":\"queue\"", "\"capacity\":2", "\"size\":2");
        assertThat(shell.ok("scan", "q")).isEqualTo("1\n-2");
        assertThat(shell.ok("pop", "--json", "q")).isEqualTo("{\"value\":1}");
        assertThat(shell.ok("pop", "--wait", "1s", "q")).isEqualTo("-2");
        shell.fails(3, "is empty", "pop", "q");
    }

    @Test
    void builtInCodecsShowValues_andOthersBytes() {
        UUID id = new UUID(1, 2);
        shell.ok("put", "--key-codec", "uuid", "--value-codec", "int", "ids", id, -7);
        assertThat(client.map("ids", Codec.UUID_16, Codec.INT).open().get(id)).isEqualTo(-7);
        assertThat(shell.ok("scan", "ids")).isEqualTo(id + "\t-7");
        var own = client.map("own", Codec.UTF_8, Codec.<Byte>of("own", (value, out) -> out.putByte(value), in -> in.getByte())).open();
        shell.ok("put", "own", "k", "0x1b");
        assertThat(own.get("k")).isEqualTo((byte) 27);
        assertThat(shell.ok("get", "own", "k")).isEqualTo("0x1b");
        shell.fails(2, "no value of the codec 'own'", "put", "own", "k", "text");
        client.counter("hits").open().set(5);
        assertThat(shell.ok("get", "hits")).isEqualTo("5");
    }

    @Test
    void nodesComeFromTheOption_theVariable_orTheDefault() {
        assertThat(Nodes.addresses(List.of(), null)).isEqualTo(Nodes.addresses(List.of(), " ")).containsExactly("127.0.0.1:7471");
        assertThat(Nodes.addresses(List.of(), "a, b:1;[::1] soft:c:2/f")).containsExactly("a:7471", "b:1", "[::1]:7471", "soft:c:2/f");
        assertThat(Nodes.addresses(List.of("b"), "a")).containsExactly("b:7471");
        assertThatIllegalArgumentException().isThrownBy(() -> Nodes.addresses(List.of(""), "a"));
    }

    @Test
    void aFileComesBackUnchanged(@TempDir Path folder) throws IOException {
        byte[] bytes = {'0', 'x', 0, -1, '\r', '\n'};
        Path in = Files.write(folder.resolve("in"), bytes);
        shell.ok("put", "files", "k", "--file", in);
        shell.ok("get", "files", "k", "--file", folder.resolve("got"));
        shell.fails(3, "no key", "get", "files", "other", "--file", folder.resolve("got"));
        assertThat(folder.resolve("got")).hasBinaryContent(bytes);

        shell.ok("push", "q", "--file", in);
        shell.fails(1, "nothing was changed", "pop", "q", "--file", folder.resolve("none/popped"));
        shell.ok("pop", "q", "--file", folder.resolve("popped"));
        assertThat(folder.resolve("popped")).hasBinaryContent(bytes);

        shell.ok("put", "text", "k", "-");
        shell.fails(2, "no value of the codec 'utf-8'", "put", "text", "k", "--file", in);
        shell.fails(2, "either a VALUE or --file", "put", "text", "k", "v", "--file", in);
        assertThat(shell.ok("get", "text", "k")).isEqualTo("-");
    }

    @Tag("long")
    @Test
    void aPipeComesBackUnchanged_upToTheLimit() throws Exception {
        byte[] bytes = new byte[200_000];
        new Random(1).nextBytes(bytes);
        Process put = shell.child("put", "m", "k", "--file", "-").start();
        try (OutputStream in = put.getOutputStream()) {
            in.write(bytes);
        }
        assertThat(put.waitFor()).isZero();
        shell.fails(2, "64 MiB", "put", "m", "k", "--file", "/dev/zero");
        assertThat(shell.child("get", "m", "k", "--file", "-").start().getInputStream()).hasBinaryContent(bytes);
    }

    @Test
    void aScanMatchesKeys() {
        var map = client.map("m", Codec.UTF_8, Codec.UTF_8).open();
        Stream.of("a.b", "axb", "a*b", "abab", "x".repeat(5000)).forEach(key -> map.put(key, ""));
        Map.of("a.b", 1, "a?b", 3, "a\\*b", 1, "*b", 4, "a*a*", 1, "a", 0, "[a]*", 0, "*x".repeat(30) + "*y", 0).forEach(
                (pattern, count) -> assertThat(shell.ok("scan", "m", "--match", pattern).lines()).as(pattern).hasSize(count));
        assertThat(shell.ok("scan", "m", "--match", "abab", "--limit", 1)).isEqualTo("abab");
        shell.fails(2, "is not sorted", "scan", "m", "--from", "a");
        assertThat(shell.ok("ls")).contains("ENTRIES").endsWith(" 5");
        assertThat(shell.ok("ls", "--json", "--principal", "reader")).contains("\"size\":5");
    }

    @Test
    void aCounterIsAddedTo() {
        assertThat(shell.ok("add", "c")).isEqualTo("1");
        assertThat(shell.ok("add", "c", -5)).isEqualTo("-4");
        shell.ok("put", "m", "k", "v");
        shell.fails(2, "map", "add", "m");
    }

    @Test
    void measuringDoesNotBringBackWhatWasDestroyed() {
        client.map("m", Codec.INT, Codec.INT).open().close();
        client.cache("cache", Codec.INT, Codec.INT).open().close();
        client.queue("q", Codec.INT).open().close();
        client.workQueue("w", Codec.INT).open().close();
        client.counter("c").open().close();
        var all = client.list();
        assertThat(SizedStructure.of(client, all)).hasSize(5).noneMatch(one -> one.size().isEmpty());
        all.forEach(client::destroy);
        assertThat(SizedStructure.of(client, all)).allMatch(one -> one.size().isEmpty());
        assertThat(client.list()).isEmpty();
    }

    @Test
    void aWatchPrintsChanges_untilItsMapIsGone() throws Exception {
        shell.ok("put", "plain", "k", "v");
        shell.fails(1, "--events", "watch", "plain");
        shell.ok("put", "--events", "m", "k", "old");
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        var watch = CompletableFuture.supplyAsync(() -> LeaseholdMain.commandLineFor("watch").setOut(new PrintWriter(out))
                .setErr(new PrintWriter(err)).execute("watch", "m", "--match", "k*", "--timeout=30", "--node=" + node.address()));
        Await.until(Duration.ofSeconds(30), "it has subscribed", () -> err.toString().contains("following"));
        shell.ok("put", "m", "other", "v");
        shell.ok("put", "m", "k", "a\nb");
        shell.ok("remove", "m", "k");
        Await.until(Duration.ofSeconds(30), "it has printed both", () -> out.toString().equals("updated\tk\ta\\nb\nremoved\tk\n"));
        shell.ok("destroy", "m");
        assertThat(watch.get()).as("%s", err).isEqualTo(3);
    }

    @Test
    void anAdministratorListsTheOtherClients_overSeveralPages() {
        List<String> principals = IntStream.range(100, 128).mapToObj(number -> number + "x".repeat(252)).toList();
        List<Session> others = principals.stream()
                .map(principal -> Session.connect(node.address(), SessionOptions.defaults().withPrincipal(principal))).toList();
        try {
            assertThat(shell.ok("clients").lines().skip(2).map(line -> line.substring(0, 255))).isEqualTo(principals);
            shell.fails(4, "leasehold/clients", "clients", "--principal", "reader");
        } finally {
            others.forEach(Session::close);
        }
        assertThat(shell.ok("clients", "--json")).hasLineCount(1).contains("\"principal\":\"\"");
    }

    @Test
    void storedControlCodesNeverReachTheTerminal() {
        String text = "a\033[2J\r\n\t" + (char) 0x9b + (char) 0x7f + (char) 0x202e + "\\$1";
        client.map(text, Codec.UTF_8, Codec.UTF_8).open().put(text, text);
        client.queue("q", Codec.raw(text)).open();
        for (List<String> words : List.of(List.of("ls"), List.of("info", text), List.of("info", "q"), List.of("scan", text),
                List.of("get", text, text), List.of("get", text, "none"), List.of("pop", text), List.of("push", "q", "x"))) {
            for (String form : List.of("--json=false", "--json")) {
                Object[] rest = Stream.concat(words.stream().skip(1), Stream.of(form)).toArray();
                var printed = shell.run(words.getFirst(), rest);
                assertThat(printed.out() + printed.err()).contains("a\\u001b[2J").matches("[ -~\t\n]*");
            }
        }
        assertThat(shell.ok("scan", text)).matches("[ -~]+\t[ -~]+");
        assertThat(JsonParser.parseString(shell.ok("get", "--json", text, text)).getAsJsonObject().get("value").getAsString())
                .isEqualTo(text);
    }

    @Test
    void eachKindOfFailureHasItsCode() {
        shell.ok("put", "m", "k", "v");
        new Shell("127.0.0.1:" + Ports.unused()).fails(1, "127.0.0.1", "ls");
        shell.fails(2, "VALUE", "put", "m", "k");
        shell.fails(2, "soon", "put", "--ttl", "soon", "m", "k", "v");
        shell.fails(2, "is for a queue", "push", "m", "v");
        shell.fails(2, "no value of the codec 'int'", "put", "--value-codec", "int", "new", "k", "v");
        shell.fails(3, "no structure 'new'", "info", "new");
        shell.fails(4, "put: ", "put", "--principal", "reader", "m", "k", "w");
        assertThat(shell.ok("get", "--principal", "reader", "m", "k")).isEqualTo("v");
    }

    @Test
    void aLostOutputIsAFailure_thatTellsWhetherSomethingChanged() {
        client.queue("q", Codec.INT).open().add(1);
        PrintWriter closed = new PrintWriter(Writer.nullWriter());
        closed.close();
        assertThat(Stream.of("scan", "pop").map(command -> LeaseholdMain.commandLine().setOut(closed).setErr(closed)
                .execute(command, "--timeout", "30", "--node", node.address().toString(), "q"))).containsExactly(1, 6);
    }

    @Test
    void theProgramExplainsItself_andKeepsItsEarlierCommands() {
        assertThat(Shell.execute("--version").out()).matches("leasehold \\d+\\.\\d+\\.\\d+\\S*\n");
        assertThat(Shell.execute("completion").out()).contains("complete -F", "restore", "--advertise", "--token-file");
        assertThat(Shell.execute("put", "--help").out()).contains("MAP KEY [VALUE]", "--ttl");
        assertThat(Shell.execute("--help").out()).contains("Exit status", "node", "top", "members");
        assertThat(List.of(Shell.execute().code(), Shell.execute("nonsense").code())).containsOnly(2);
        assertThat(Shell.execute("set", "m", "k", "v").err()).hasLineCount(1).contains("Did you mean 'put'?");
        assertThat(shell.ok("status")).contains(node.address().port() + " ", "64 MiB");
        assertThat(Shell.execute("members", "list", "--timeout", "30", "--node", node.address().toString()).err())
                .startsWith("members list: ").contains("without --data");
    }
}
