package io.leasehold.checks;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Leasehold;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.List;
import java.util.stream.Stream;

/// A client of the [VolatileData] and, on durable nodes, of the [AddedData].
///
/// This class and those that it uses also run on 0.3.0, so they may use only its API.
final class AddedClient implements AutoCloseable {
    enum Step { STORE_VOLATILE, READ_VOLATILE, WRITE_ROUND, READ, PASS_LOCK, KEEP_LOCK }

    private final Leasehold client;
    private final List<EndpointAddress> nodes;

    AddedClient(Link link, List<EndpointAddress> nodes) {
        client = DurableClient.connect(link, nodes);
        this.nodes = nodes;
    }

    /// Takes a link and the addresses of the nodes. Runs the step that each line of the standard input names, and then prints the line.
    public static void main(String[] words) throws IOException, InterruptedException {
        try (var client = new AddedClient(Link.valueOf(words[0]), Stream.of(words).skip(1).map(EndpointAddress::parse).toList())) {
            var in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                client.run(Step.valueOf(line));
                System.out.println(line);
            }
        }
    }

    void run(Step step) throws InterruptedException {
        switch (step) {
            case STORE_VOLATILE -> new VolatileData(client, DurableClient.list(nodes)).store();
            case READ_VOLATILE -> new VolatileData(client, DurableClient.list(nodes)).assertHolds();
            case WRITE_ROUND -> replicated().writeRound();
            case READ -> {
                AddedData data = replicated();
                data.assertHolds(data.rounds());
            }
            case PASS_LOCK -> replicated().acquire("passed").unlock();
            case KEEP_LOCK -> replicated().acquire("kept");
        }
    }

    private AddedData replicated() {
        DurableClient.awaitInSync(client, nodes.size());
        return new AddedData(client, nodes.size());
    }

    @Override
    public void close() {
        client.close();
    }
}
