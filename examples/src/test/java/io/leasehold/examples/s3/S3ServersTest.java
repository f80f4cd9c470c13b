package io.leasehold.examples.s3;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Closer;
import io.leasehold.examples.s3.RawClient.Reply;
import io.leasehold.examples.s3.store.ObjectStore;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.testkit.Await;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Servers in processes of their own that are killed, or whose store is full.
@Tag("long")
@Timeout(300)
final class S3ServersTest {
    @AutoClose
    private final Closer processes = Closer.create();

    /// The shape of a chunk's key.
    record Key(UUID blob, int position) {
    }

    @Test
    void chunksOfAbandonedUploadsAndKilledServersAreReclaimed() throws Exception {
        ServerProcess survivor = ServerProcess.start(processes, "--memory", "64m", "--abandon-after", "1");
        ServerProcess victim = ServerProcess.start(processes, "--node", survivor.node());
        RawClient client = new RawClient(survivor.port());
        client.send("PUT /bucket");
        client.send("PUT /bucket/kept", "hello");
        try (Leasehold nodes = Leasehold.connect(survivor.node());
                Socket put = new RawClient(victim.port()).begin("PUT /bucket/kept", 8 << 20)) {
            Map<Key, byte[]> chunks = nodes.map("s3/chunks", Codec.ofRecord(Key.class), Codec.BYTES).open();
            String upload = client.send("POST /bucket/open?uploads").one("UploadId");
            Await.until(Duration.ofMinutes(1), "the idle upload is aborted",
                    () -> client.send("GET /bucket/open?uploadId=" + upload).status() == 404);
            put.getOutputStream().write(new byte[1 << 20]);
            Await.until(Duration.ofMinutes(1), "four chunks have arrived", () -> chunks.size() == 5);
            victim.child().kill();
            ObjectStore.open(nodes, "s3", 0, Duration.ofDays(1), () -> Instant.now().plus(Duration.ofMinutes(6)), UUID::randomUUID)
                    .reclaim();
            assertThat(chunks.keySet()).hasSize(1);
        }
        assertThat(client.send("GET /bucket/kept").text()).isEqualTo("hello");
    }

    @Test
    void aFullStoreRefusesUploadsLosesNothingAndCanBeEmptied() throws IOException {
        RawClient client = new RawClient(ServerProcess.start(processes, "--memory", "32m").port());
        client.send("PUT /bucket");
        List<byte[]> stored = new ArrayList<>();
        for (int size : List.of(4 << 20, 100_000, 10_000)) {
            Reply reply;
            do {
                byte[] bytes = new byte[size];
                bytes[size - 1] = (byte) stored.size();
                reply = client.send("PUT /bucket/" + stored.size(), bytes);
                if (reply.status() == 200) {
                    stored.add(bytes);
                }
            } while (reply.status() == 200);
            assertThat(reply.outcome()).as(reply.text()).isEqualTo("507 InsufficientStorage");
        }
        assertThat(stored.stream().mapToInt(bytes -> bytes.length).sum()).isGreaterThan(16 << 20);
        assertThat(client.send("PUT /bucket/0", new byte[8 << 20]).outcome()).isEqualTo("507 InsufficientStorage");
        assertThat(client.send("GET /bucket").all("Key")).hasSameSizeAs(stored);
        for (int key = 0; key < stored.size(); key++) {
            assertThat(client.send("GET /bucket/" + key).body()).isEqualTo(stored.get(key));
        }
        for (int key = stored.size() - 1; key >= 0; key--) {
            Reply reply = client.send("DELETE /bucket/" + key);
            assertThat(reply.outcome()).as("key %d of %d: %s", key, stored.size(), reply.text()).isEqualTo("204");
        }
        assertThat(client.send("PUT /bucket/again", new byte[12 << 20]).outcome()).isEqualTo("200");
    }
}
