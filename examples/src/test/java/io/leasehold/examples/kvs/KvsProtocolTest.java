package io.leasehold.examples.kvs;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.examples.kvs.KvsServer.Limits;
import io.leasehold.examples.kvs.Statistics.Counter;
import io.leasehold.examples.kvs.protocol.Answers;
import io.leasehold.examples.kvs.protocol.Item;
import io.leasehold.examples.kvs.protocol.Room;
import io.leasehold.testkit.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// What the server says, byte by byte, and what clients may use of it.
@Timeout(value = 120, unit = TimeUnit.SECONDS)
@Tag("system")
final class KvsProtocolTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    /// Only the time that a test adds to the server's clock reaches these timeouts.
    private static final Limits LIMITS = new Limits(8, Duration.ofHours(10), Duration.ofMinutes(30), 16 << 20);
    private static KvsWorld world;

    private KvsServer server;
    private TextClient client;

    @BeforeAll
    static void begin() {
        world = new KvsWorld(128);
    }

    @AfterAll
    static void end() {
        world.close();
    }

    @BeforeEach
    void connect() {
        server = world.start(LIMITS);
        client = new TextClient(server.address());
        assertThat(client.ask("flush_all\n")).isEqualTo("OK\n");
    }

    @AfterEach
    void close() {
        client.close();
        world.stop(server);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '~', value = {
        "get~ERROR",
        "get a~END",
        "gat 0~END",
        "set a 0 0 1|x|gat   0  a~STORED|VALUE a 0 1|x|END",
        "gats  0 a~END",
        "set a 0 0 1|x|flush_all 2592000|get a~STORED|OK|VALUE a 0 1|x|END",
        "set a 0 0 1|x|flush_all 2592001|get a~STORED|OK|END",
        "gat x a~CLIENT_ERROR invalid exptime argument",
        "set a 0 0~ERROR",
        "set a 0 0 1 0 0 0~ERROR",
        "set a x 0 1|a~CLIENT_ERROR bad command line format",
        "set a 4294967296 0 1|a~CLIENT_ERROR bad command line format",
        "set a 0 0 -1~CLIENT_ERROR bad command line format",
        "set a 0 0 1|ab~CLIENT_ERROR bad data chunk",
        "set a 0 0 3|ab~CLIENT_ERROR bad data chunk",
        "set a 0 0 2|ab~STORED",
        "set a 0 0 2 noreply|ab~",
        "set a 4294967295 0 2|ab|get a~STORED|VALUE a 4294967295 2|ab|END",
        "set a 0 0 0||get a~STORED|VALUE a 0 0||END",
        "add a 0 0 1|x|add a 0 0 1|y|get a~STORED|NOT_STORED|VALUE a 0 1|x|END",
        "replace a 0 0 1|x|set a 0 0 1|y|replace a 3 0 1|z|get a~NOT_STORED|STORED|STORED|VALUE a 3 1|z|END",
        "append a 0 0 1|x|prepend a 0 0 1|x~NOT_STORED|NOT_STORED",
        "set a 5 0 1|b|append a 9 9 1|c|prepend a 9 9 1|a|get a~STORED|STORED|STORED|VALUE a 5 3|abc|END",
        "cas a 0 0 1 1|x~NOT_FOUND",
        "cas a 0 0 1|x~ERROR|ERROR",
        "cas a 0 0 1 x|x~CLIENT_ERROR bad command line format",
        "set a 0 0 1|x|cas a 0 0 1 9223372036854775807|y|get a~STORED|EXISTS|VALUE a 0 1|x|END",
        "delete a~NOT_FOUND",
        "set a 0 0 1|x|delete a|get a~STORED|DELETED|END",
        "set a 0 0 1|x|delete a 0|delete a 0 noreply~STORED|DELETED",
        "delete noreply|set noreply 0 0 1|x|delete noreply noreply|get noreply~NOT_FOUND|STORED|END",
        "delete a 1~CLIENT_ERROR bad command line format.  Usage: delete <key> [noreply]",
        "incr a 1~NOT_FOUND",
        "incr a~ERROR",
        "incr a x~CLIENT_ERROR invalid numeric delta argument",
        "incr a -1~CLIENT_ERROR invalid numeric delta argument",
        "set a 0 0 1|x|incr a 1|decr a 1~STORED|CLIENT_ERROR cannot increment or decrement non-numeric value"
                + "|CLIENT_ERROR cannot increment or decrement non-numeric value",
        "set a 7 0 2|99|incr a 1|incr a 0|decr a 200|get a~STORED|100|100|0|VALUE a 7 3|0  |END",
        "set a 0 0 20|18446744073709551615|incr a 18446744073709551615|incr a 2~STORED|18446744073709551614|0",
        "set a 0 0 1|5|incr a 5 noreply|get a~STORED|VALUE a 0 2|10|END",
        "touch a 0~NOT_FOUND",
        "touch a x~CLIENT_ERROR invalid exptime argument",
        "set a 0 0 1|x|touch a 0|touch a 0 noreply~STORED|TOUCHED",
        "set a 0 0 1|x|set b 1 0 1|y|gat 0 a c b~STORED|STORED|VALUE a 0 1|x|VALUE b 1 1|y|END",
        "set a 0 0 1|x|get a b a~STORED|VALUE a 0 1|x|VALUE a 0 1|x|END",
        "set a 0 0 1|x|flush_all noreply|get a~STORED|END",
        "flush_all x~CLIENT_ERROR invalid exptime argument",
        "verbosity~ERROR",
        "verbosity 1~OK",
        "verbosity x~CLIENT_ERROR bad command line format",
        "stats reset~RESET",
        "stats nonsense~ERROR",
        "nonsense~ERROR",
        "GET a~ERROR",
        "''~ERROR"})
    void answersAsTheProtocolSays(String requests, String answers) {
        String expected = answers == null ? "" : answers.replace('|', '\n') + "\n";
        assertThat(client.ask(requests.replace('|', '\n') + "\n")).isEqualTo(expected);
    }

    @Test
    void aVersionIsNewWithEachChangeAndOnlyThePresentOneIsReplaced() {
        String before = version("set a 0 0 1\nx\n");
        assertThat(version("touch a 0\n")).as("touched only").isEqualTo(before);
        assertThat(version("append a 0 0 1\nx\n")).isNotEqualTo(before);
        assertThat(client.ask("cas a 0 0 1 " + before + "\ny\n")).isEqualTo("EXISTS\n");
        String present = version("");
        assertThat(client.ask("cas a 0 0 1 " + present + "\ny\nget a\n")).isEqualTo("STORED\nVALUE a 0 1\ny\nEND\n");
        assertThat(client.ask("cas a 0 0 1 " + present + "\nz\n")).isEqualTo("EXISTS\n");
        assertThat(client.ask("delete a\ncas a 0 0 1 " + present + "\nz\n")).isEqualTo("DELETED\nNOT_FOUND\n");
    }

    /// The version of `a` after `requests`.
    private String version(String requests) {
        String[] lines = client.ask(requests + "gets a\n").split("\n");
        String head = lines[lines.length - 3];
        return head.substring(head.lastIndexOf(' ') + 1);
    }

    @Test
    void itemsExpire_asTheirCommandsSay() {
        long now = Long.parseLong(server.values().get("time"));
        client.ask("set brief 0 200 1\nx\nset never 0 0 1\nx\nset past 0 -1 1\nx\nset then 0 " + (now + 5_000) + " 1\nx\n"
                + "set long 0 2592000 1\nx\nset gone 0 2592001 1\nx\n");
        assertThat(client.ask("get brief never past then long gone\n")).doesNotContain("past", "gone")
                .contains("brief", "never", "then", "long");
        client.ask("append brief 0 0 1\ny\nset touched 0 200 1\nx\ntouch touched 2000\nset gat 0 200 1\nx\ngat 2000 gat\n");
        world.pass(Duration.ofSeconds(201));
        assertThat(client.ask("get brief never then touched gat\n")).doesNotContain("brief").contains("never", "then", "touched", "gat");
        assertThat(client.ask("append brief 0 0 1\nx\nreplace brief 0 0 1\nx\nincr brief 1\ntouch brief 1\ndelete brief\n"
                + "cas brief 0 0 1 1\nx\n"))
                .as("as if it were not there").isEqualTo("NOT_STORED\nNOT_STORED\nNOT_FOUND\nNOT_FOUND\nNOT_FOUND\nNOT_FOUND\n");
        assertThat(client.ask("set brief 0 200 1\nx\n")).isEqualTo("STORED\n");
        world.pass(Duration.ofSeconds(201));
        assertThat(client.ask("add brief 0 0 1\nz\nget brief\n")).isEqualTo("STORED\nVALUE brief 0 1\nz\nEND\n");
        world.pass(Duration.ofSeconds(6_000));
        // The server may not have noted yet that it has answered, and then takes the first connection for stalled.
        try (TextClient later = new TextClient(server.address())) {
            assertThat(later.ask("get then long touched\n")).doesNotContain("then", "touched").contains("long");
        }
    }

    @Test
    void keysAreBytes_upTo250() {
        String key = IntStream.rangeClosed(33, 255).filter(c -> c != 127).mapToObj(c -> String.valueOf((char) c))
                .collect(Collectors.joining());
        String longest = (key + key).substring(0, 250);
        assertThat(client.ask("set " + longest + " 0 0 1\nx\nget " + longest + "\n"))
                .isEqualTo("STORED\nVALUE " + longest + " 0 1\nx\nEND\n");
        String longer = longest + "x";
        for (String request : List.of("set " + longer + " 0 0 1\nx\n", "get " + longer + "\n", "delete " + longer + "\n",
                "incr " + longer + " 1\n", "touch " + longer + " 1\n", "get a " + longer + " b\n")) {
            assertThat(client.ask(request)).as(request).isEqualTo("CLIENT_ERROR bad command line format\n");
        }
    }

    @Test
    void valuesAreBytes_upTo1MiBLessTheirHeader() {
        String bytes = IntStream.range(0, 256).filter(c -> c != '\n').mapToObj(c -> String.valueOf((char) c)).collect(Collectors.joining());
        String largest = bytes.repeat(5_000).substring(0, Item.DATA_BYTES_MAX);
        client.sendRaw("set a 0 0 " + largest.length() + "\r\n" + largest + "\r\nget a\r\n");
        assertThat(List.of(client.line(), client.line(), client.line(), client.line()))
                .containsExactly("STORED", "VALUE a 0 " + largest.length(), largest, "END");
        assertThat(client.ask("append a 0 0 1\nx\n")).isEqualTo(Answers.TOO_LARGE + "\n");
        assertThat(client.ask("set a 0 0 " + (largest.length() + 1) + "\n" + "x".repeat(largest.length() + 1) + "\nget a\n"))
                .as("nobody finds the old value in place of the new one").isEqualTo(Answers.TOO_LARGE + "\nEND\n");
    }

    @Test
    void requestsThatComeTogetherAreCarriedOutTogether_andAnsweredInTheirOrder() {
        String sets = IntStream.range(0, 64).mapToObj(i -> "set key" + i + " 0 0 2\n" + (10 + i) + "\n").collect(Collectors.joining());
        String gets = IntStream.range(0, 64).mapToObj(i -> "get key" + i + "\n").collect(Collectors.joining());
        assertThat(client.ask(sets)).isEqualTo("STORED\n".repeat(64));
        assertThat(client.ask(gets)).isEqualTo(
                IntStream.range(0, 64).mapToObj(i -> "VALUE key" + i + " 0 2\n" + (10 + i) + "\nEND\n").collect(Collectors.joining()));
        assertThat(server.statistics().of(Counter.CMD_SET)).isEqualTo(64);
        assertThat(server.statistics().of(Counter.SET_CALLS)).isLessThan(16);
        assertThat(server.statistics().of(Counter.CMD_GET)).isEqualTo(64);
        assertThat(server.statistics().of(Counter.GET_CALLS)).isLessThan(24);
        assertThat(client.ask("set a 0 0 1\n1\nset a 0 0 1\n2\nget a\nset a 0 0 1\n3\nget a\ndelete a\nget a\n"))
                .isEqualTo("STORED\nSTORED\nVALUE a 0 1\n2\nEND\nSTORED\nVALUE a 0 1\n3\nEND\nDELETED\nEND\n");
    }

    @Test
    void aRetrievalMayNameAnyNumberOfKeys() {
        client.ask(IntStream.range(0, 500).mapToObj(i -> "set key" + i + " 0 0 3 noreply\n" + (100 + i) + "\n")
                .collect(Collectors.joining()));
        String keys = IntStream.range(0, 20_000).mapToObj(i -> " key" + i).collect(Collectors.joining());
        assertThat(client.ask("get" + keys + "\n")).isEqualTo(IntStream.range(0, 500)
                .mapToObj(i -> "VALUE key" + i + " 0 3\n" + (100 + i) + "\n").collect(Collectors.joining()) + "END\n");
    }

    @Test
    void requestsMayComeByteByByte() {
        String requests = "set a 0 0 5\r\nab\r\nc\r\ngets a\r\nget a b\r\nversion\r\n";
        for (char c : requests.toCharArray()) {
            client.sendRaw(String.valueOf(c));
        }
        assertThat(client.line()).isEqualTo("STORED");
        assertThat(client.line()).startsWith("VALUE a 0 5 ");
        assertThat(List.of(client.line(), client.line(), client.line())).containsExactly("ab", "c", "END");
        assertThat(client.line()).isEqualTo("VALUE a 0 5");
    }

    @Test
    void whatIsNoTextProtocolIsRefused() {
        client.sendRaw("\u0080\0\0\0");
        assertThat(client.line()).isEqualTo(Answers.BINARY);
        assertThat(client.line()).isEqualTo("<closed>");
        try (TextClient other = new TextClient(server.address())) {
            other.sendRaw("x".repeat(10_000));
            assertThat(other.line()).isEqualTo(Answers.LONG_LINE);
            assertThat(other.line()).isEqualTo("<closed>");
        }
    }

    @Test
    void flushAllMayBeLate() {
        assertThat(client.ask("set a 0 0 1\nx\nflush_all 3600\nget a\n")).contains("VALUE");
        client.ask("flush_all 1\n");
        Await.until(PATIENCE, "the item is gone", () -> client.ask("get a\n").equals("END\n"));
    }

    @Test
    void flushAllTakesAUnixTime() {
        long now = Long.parseLong(server.values().get("time"));
        assertThat(client.ask("set a 0 0 1\nx\nflush_all " + (now + 3_600) + "\nget a\n")).contains("VALUE");
        client.ask("flush_all " + (now + 2) + "\n");
        Await.until(PATIENCE, "the item is gone", () -> client.ask("get a\n").equals("END\n"));
    }

    @Test
    void statsTellWhatWasDone() {
        client.ask("set a 0 0 1\nx\nget a b\ndelete b\n");
        assertThat(client.ask("stats\n")).contains("STAT pid " + ProcessHandle.current().pid() + "\n", "STAT cmd_get 2\n",
                "STAT get_hits 1\n",
                "STAT cmd_set 1\n", "STAT delete_misses 1\n", "STAT curr_connections 1\n").endsWith("END\n");
        // What expired in another test counts until the janitor has been there.
        Await.until(PATIENCE, "one item is counted", () -> client.ask("stats\n").contains("STAT curr_items 1\n"));
    }

    @Test
    void quitEndsTheConnection() {
        client.send("quit\n");
        assertThat(client.line()).isEqualTo("<closed>");
    }

    /// Slow loris: a byte now and then does not keep a request alive.
    @Test
    void aRequestThatDoesNotGetToItsEndIsCutOff() {
        client.send("set a 0 0 1000000\n");
        Await.until(PATIENCE, "it is cut off", () -> {
            world.pass(Duration.ofMinutes(1));
            return !sendsOneMore() || server.values().get("curr_connections").equals("0");
        });
        assertThat(client.line()).isEqualTo("<closed>");
        Await.until(PATIENCE, "nothing is left of it", () -> server.values().get("curr_connections").equals("0"));
    }

    private boolean sendsOneMore() {
        try {
            client.sendRaw("x");
            return true;
        } catch (UncheckedIOException e) {
            return false;
        }
    }

    @Test
    void aRequestMayTakeItsTime() {
        client.send("set a 0 0 2\nx");
        world.pass(Duration.ofMinutes(25));
        assertThat(client.ask("y\n")).isEqualTo("STORED\n");
    }

    @Test
    void whoDoesNotTakeHisAnswersIsCutOff() {
        client.sendRaw("set a 0 0 1000000\r\n" + "x".repeat(1_000_000) + "\r\n" + "get a\r\n".repeat(100));
        Await.until(PATIENCE, "the server waits for the client", () -> server.statistics().of(Counter.CMD_GET) > 0);
        Await.until(PATIENCE, "nothing is left of it", () -> {
            // The server may renew its deadline until the socket's buffers are full.
            world.pass(Duration.ofMinutes(31));
            return server.values().get("curr_connections").equals("0");
        });
        assertThat(server.values()).containsEntry("idle_kicks", "0");
    }

    @Test
    void idleConnectionsAreClosedInTime() {
        assertThat(client.ask("get a\n")).isEqualTo("END\n");
        world.pass(Duration.ofHours(9));
        assertThat(client.ask("get a\n")).isEqualTo("END\n");
        Await.until(PATIENCE, "the connection is closed", () -> {
            // Its time begins when the server has turned to it after the answer, which may be now.
            world.pass(Duration.ofHours(11));
            return server.values().get("idle_kicks").equals("1");
        });
        assertThat(client.line()).isEqualTo("<closed>");
    }

    /// Whoever hangs up at once holds up nobody else.
    @Test
    void clientsThatHangUpAtOnceAreNoMatter() throws IOException {
        for (int i = 0; i < 200; i++) {
            try (Socket socket = new Socket(server.address().getAddress(), server.address().getPort())) {
                socket.setSoLinger(true, 0);
            }
        }
        Await.until(PATIENCE, "they are gone", () -> server.statistics().of(Counter.TOTAL_CONNECTIONS) == 201
                && server.values().get("curr_connections").equals("1"));
        try (TextClient next = new TextClient(server.address())) {
            assertThat(next.ask("get a\n")).isEqualTo("END\n");
        }
    }

    @Test
    void whoComesWhenAllPlacesAreTakenIsToldSo() {
        List<TextClient> others = IntStream.range(0, 7).mapToObj(_ -> new TextClient(server.address())).toList();
        others.forEach(other -> assertThat(other.ask("")).isEmpty());
        try (TextClient late = new TextClient(server.address())) {
            assertThat(late.line()).isEqualTo(Answers.TOO_MANY_CONNECTIONS);
        }
        others.forEach(TextClient::close);
        Await.until(PATIENCE, "there is room again", () -> server.values().get("curr_connections").equals("1"));
        try (TextClient next = new TextClient(server.address())) {
            assertThat(next.ask("")).isEmpty();
        }
    }

    /// Values of all connections together take no more heap than they may: who would, waits, and gets an error in time.
    @Test
    void whoFindsNoRoomForValuesIsToldSo() {
        Room room = new Room(8 << 20, Duration.ofMillis(50));
        try (Room.Share hog = room.share(); Room.Share other = room.share()) {
            assertThat(take(hog, 8 << 20)).isTrue();
            assertThat(take(other, 1)).isFalse();
            hog.shrink(7 << 20);
            assertThat(take(other, 1 << 20)).isTrue();
            assertThat(take(other, 1)).isFalse();
        }
        try (Room.Share all = room.share()) {
            assertThat(take(all, 8 << 20)).as("all was given back").isTrue();
        }
    }

    private static boolean take(Room.Share share, long bytes) {
        try {
            return share.take(bytes);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }
}
