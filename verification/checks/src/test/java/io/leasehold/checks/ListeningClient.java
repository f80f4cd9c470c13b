package io.leasehold.checks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.MapBuilder;
import io.leasehold.structures.RemoteHashMap;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// Writes a map, and hears of its changes without asking for them.
///
/// This class also runs on 0.3.0, so it may use only its API.
final class ListeningClient implements AutoCloseable {
    enum Step { LISTEN, LISTEN_TO_REPLICAS, WRITE, HEAR }

    private final Leasehold client;
    private final BlockingQueue<String> heard = new LinkedBlockingQueue<>();
    private RemoteHashMap<Integer, String> map;

    ListeningClient(Link link, List<EndpointAddress> nodes) {
        client = Leasehold.builder().nodes(DurableClient.list(nodes))
                .options(SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(link))).connect();
    }

    /// Takes a link and the addresses of the nodes. Runs the step that each line of the standard input names, and then prints the line.
    public static void main(String[] words) throws IOException, InterruptedException {
        try (var client = new ListeningClient(Link.valueOf(words[0]), Stream.of(words).skip(1).map(EndpointAddress::parse).toList())) {
            var in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                client.run(Step.valueOf(line));
                System.out.println(line);
            }
        }
    }

    void run(Step step) throws InterruptedException {
        switch (step) {
            case LISTEN -> listen(builder());
            case LISTEN_TO_REPLICAS -> listen(builder().replicas(1));
            case WRITE -> {
                map.put(1, "short");
                // A leader does not put so long an event into a parked read.
                map.put(1, "v".repeat(50_000));
                map.remove(1);
            }
            case HEAR -> {
                for (String type : List.of("created", "updated", "removed")) {
                    assertThat(heard.poll(DurableData.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isEqualTo(type);
                }
            }
        }
    }

    private MapBuilder<Integer, String> builder() {
        return client.map("watched", Codec.INT, Codec.UTF_8).timeout(DurableData.TIMEOUT).events();
    }

    private void listen(MapBuilder<Integer, String> builder) {
        map = builder.open();
        map.listen(event -> heard.add(event.type()), () -> heard.add("missed"));
    }

    @Override
    public void close() {
        client.close();
    }
}
