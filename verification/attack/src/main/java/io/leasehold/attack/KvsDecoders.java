package io.leasehold.attack;

import static io.leasehold.attack.Decoder.promise;

import io.leasehold.examples.kvs.protocol.CommandLine;
import io.leasehold.examples.kvs.protocol.Request;
import io.leasehold.examples.kvs.protocol.RequestReader;
import io.leasehold.examples.kvs.protocol.Room;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/// What the key-value server reads of its clients.
public final class KvsDecoders {
    private static final int KEYS_MAX = 8;
    private static final Room ROOM = new Room(1 << 20, Duration.ofMillis(1));

    private KvsDecoders() {
    }

    /// All of them.
    public static List<Decoder> all() {
        return List.of(new Decoder("memcached's text protocol", KvsDecoders::requests,
                Stream.of("get a b c\r\n", "gat 5 a b\r\ngets a\r\n", "set key 0 0 3\r\nabc\r\ndelete key\r\n",
                        "cas key 1 -1 0 77 noreply\r\n\r\nquit\r\n", "incr n 1\r\ntouch n 3\r\nflush_all 5\r\nstats settings\r\n",
                        "set key 0 0 99999999999\r\n").map(text -> text.getBytes(StandardCharsets.US_ASCII)).toList()));
    }

    private static void requests(byte[] bytes) throws IOException, InterruptedException {
        try (Room.Share share = ROOM.share()) {
            RequestReader reader = new RequestReader(new ByteArrayInputStream(bytes), share, KEYS_MAX);
            // Each request takes a byte at least, and each byte is looked at a bounded number of times.
            long left = 16L * bytes.length + 64;
            do {
                for (Request request = reader.poll(true); request != null; request = reader.poll(true)) {
                    promise(left-- > 0, "requests come to an end");
                    check(request);
                    if (request instanceof Request.Answered answered && answered.isLast()) {
                        return;
                    }
                    share.shrink(0);
                }
                promise(left-- > 0, "reading comes to an end");
            } while (reader.fill());
        }
    }

    private static void check(Request request) {
        switch (request) {
            case Request.Get get -> promise(get.keys().size() <= KEYS_MAX && get.keys().stream().allMatch(KvsDecoders::isKey), "keys");
            case Request.Store store -> promise(isKey(store.key()), "a key");
            default -> promise(!request.toString().isEmpty(), "a request");
        }
    }

    private static boolean isKey(String key) {
        return !key.isEmpty() && key.length() <= CommandLine.KEY_BYTES_MAX && key.indexOf(' ') < 0 && key.indexOf('\n') < 0;
    }
}
