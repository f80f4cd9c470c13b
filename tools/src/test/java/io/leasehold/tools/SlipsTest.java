package io.leasehold.tools;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Input is read as it was meant, or is refused and changes nothing.
@Timeout(120)
final class SlipsTest {
    @AutoClose
    private final MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(8 << 20));
    @AutoClose
    private final Leasehold client = Leasehold.connect(node.address().toString());
    private final Shell shell = new Shell(node.address());

    @TempDir
    Path folder;

    private Path file(String text, Charset encoding) throws IOException {
        return Files.writeString(folder.resolve("value"), text, encoding);
    }

    @Test
    void aNumberOrAUuidInATextFileIsRead() throws IOException {
        for (Charset encoding : List.of(UTF_8, UTF_16LE, UTF_16BE)) {
            shell.ok("push", "q", "--codec", "long", "--file", file("\uFEFF-12345\r\n", encoding));
        }
        assertThat(client.queue("q", Codec.LONG).open()).containsExactly(-12345L, -12345L, -12345L);
        shell.ok("put", "m", "k", "--value-codec", "uuid", "--file", file(new UUID(1, 2) + "\n", UTF_8));
        assertThat(client.map("m", Codec.UTF_8, Codec.UUID_16).open()).containsEntry("k", new UUID(1, 2));
    }

    @Test
    void aTextWithTheLengthOfAStoredNumberNeedsAnOption() throws IOException {
        for (String text : List.of("1234567\n", "12345678", "123456\r\n", "\uFEFF1234\n", "1,234.5\n", "unknown\n")) {
            shell.fails(2, "--text", "put", "m", "k", "--value-codec", "long", "--file", file(text, UTF_8));
        }
        for (String text : List.of("\uFEFF7", "7\n")) {
            shell.fails(2, "--text", "push", "q", "--codec", "int", "--file", file(text, UTF_16LE));
        }
        assertThat(client.list()).isEmpty();
        shell.ok("push", "q", "--codec", "long", "--text", "--file", file("1234567\n", UTF_8));
        shell.ok("push", "q", "--raw", "--file", file("1234567\n", UTF_8));
        assertThat(client.queue("q", Codec.LONG).open()).containsExactly(1234567L, 736116666235302449L);
    }

    @Test
    void aNumberThatGetHasWrittenIsPutBack() {
        Map<String, Integer> map = client.map("m", Codec.UTF_8, Codec.INT).open();
        // Some of these begin as a digit or a byte order mark does.
        for (int number : List.of(0, 49, -2, -257, 0xFEFF, 1234567)) {
            map.put("from", number);
            shell.ok("get", "m", "from", "--file", folder.resolve("got"));
            shell.ok("put", "m", "to", "--file", folder.resolve("got"));
            assertThat(map).containsEntry("to", number);
        }
    }

    @Test
    void aTextKeepsItsLineBreak_butTakesNoHiddenBytes() throws IOException {
        for (Charset encoding : List.of(UTF_8, UTF_16LE)) {
            shell.fails(2, "--text", "push", "q", "--codec", "utf-8", "--file", file("\uFEFFgrüß\r\n", encoding));
            shell.ok("push", "q", "--text", "--file", file("\uFEFFgrüß\r\n", encoding));
        }
        shell.fails(2, "--raw", "push", "q", "--file", file("tea", UTF_16LE));
        shell.ok("push", "q", "--file", file("tea\r\n", UTF_8));
        assertThat(client.queue("q", Codec.UTF_8).open()).containsExactly("grüß", "grüß", "tea\r\n");
        client.queue("own", Codec.raw("own")).open().close();
        shell.fails(2, "--text", "push", "own", "--file", file("0x1b\n", UTF_8));
    }

    @Test
    void aRefusedCommandCreatesNothing() {
        String large = "v".repeat((1 << 20) + 1);
        shell.fails(2, "64 KiB", "put", "m", "k".repeat(65537), "v");
        shell.fails(2, "1 MiB", "put", "--events", "m", "k", large);
        shell.fails(2, "1 MiB", "put", "--sorted", "--replicas", 1, "m", "k", large);
        shell.fails(2, "timeToLive", "put", "--ttl", "40000d", "m", "k", "v");
        shell.fails(2, "--delay", "push", "--delay", "1s", "q", "v");
        shell.fails(2, "replicas", "add", "--replicas", -1, "c");
        shell.fails(2, "Write -- before", "put", "m", "k", "-param");
        shell.fails(2, "is empty", "put", "", "k", "v");
        shell.fails(2, "is empty", "add", "");
        assertThat(LeaseholdMain.execute("put", "--node", node.address().toString(), "names", "“Ann", "Lee”")).isEqualTo(2);
        assertThat(client.list()).isEmpty();
    }

    @Test
    void twoBoundsChangeNeither() {
        client.cache("c", Codec.INT, Codec.INT).maximumSize(10).open().close();
        shell.fails(2, "either", "configure", "c", "--maximum-size", 5, "--maximum-bytes", "1m");
        assertThat(shell.ok("configure", "c")).isEqualTo("maximumSize: 10");
    }

    @Test
    void messagesSpeakOfTheCommandLine() throws IOException {
        shell.ok("put", "m", "k", "v");
        assertThat(shell.run("put", "m", "k", "--file", file("v".repeat(9 << 20), UTF_8)).err()).contains(" is full: ", "--memory")
                .doesNotContain("heap", "NodeOptions");
        assertThat(shell.run("dump", folder.resolve("dump")).err()).contains("1 structure with 1 item\n");
        assertThat(Shell.execute("members").err()).contains("list, locks");
    }

    @Test
    void theShellQuotesAsPosixDoes() {
        assertThat(ShellWords.split("x'y z' \"a\"b\"c\" '' a\\ b \"\\0\\$\\\\\" 'it'\\''s' O’Brien '“a”' a\\\nb"))
                .contains(List.of("xy z", "abc", "", "a b", "\\0$\\", "it's", "O’Brien", "“a”", "ab"));
        assertThat(List.of("it's", "a\\", "\"a\\\"")).allMatch(line -> ShellWords.split(line).isEmpty());
        for (String line : List.of("“Ann Lee”", "‘Ann Lee’", "--match=„a“", "a\u00A0b")) {
            assertThatIllegalArgumentException().as(line).isThrownBy(() -> ShellWords.split(line));
        }
        assertThat(ShellWords.hasTornQuotation(List.of("“Ann”", "he said “no”"))).isFalse();
    }
}
