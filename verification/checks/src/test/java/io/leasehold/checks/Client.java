package io.leasehold.checks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.Cluster;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Codec;
import io.leasehold.structures.MapOptions;
import io.leasehold.structures.RemoteHashMap;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/// A session with one node or a cluster, over one link.
///
/// This class, [StoredData] and [SharedData] also run on each release, so they may use only the API of 0.1.0.
final class Client implements AutoCloseable {
    enum Step { STORE, READ_AND_CHANGE, READ_CHANGED, DESTROY, FIND_NOTHING, CONTEND, COUNT, READ_WITHOUT_WRITE, FIND_NEWER_FORMAT }

    private final Cluster cluster;
    private final Session session;

    Client(Link link, List<EndpointAddress> nodes) {
        SessionOptions options = SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(link));
        cluster = Cluster.of(nodes);
        session = nodes.size() == 1 ? Session.connect(nodes.getFirst(), options) : Session.connect(cluster, options);
    }

    /// Takes a link and the addresses of the nodes. Runs the step that each line of the standard input names, and then prints the line.
    public static void main(String[] words) throws IOException, InterruptedException {
        try (Client client = new Client(Link.valueOf(words[0]), Stream.of(words).skip(1).map(EndpointAddress::parse).toList())) {
            var in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                client.run(Step.valueOf(line));
                System.out.println(line);
            }
        }
    }

    Session session() {
        return session;
    }

    void run(Step step) throws InterruptedException {
        switch (step) {
            case STORE -> StoredData.store(session);
            case READ_AND_CHANGE -> StoredData.readAndChange(session);
            case READ_CHANGED -> StoredData.readChanged(session);
            case DESTROY -> StoredData.destroy(session);
            case FIND_NOTHING -> StoredData.findNothing(session);
            case CONTEND -> SharedData.contend(session);
            case COUNT -> SharedData.count(session);
            case READ_WITHOUT_WRITE -> readWithoutWrite();
            case FIND_NEWER_FORMAT -> assertThatThrownBy(() -> RemoteHashMap.open(session, "stock", Codec.INT, Codec.INT))
                    .isInstanceOf(IllegalArgumentException.class).hasMessageContaining("no map of this format");
        }
    }

    private void readWithoutWrite() {
        MapOptions options = MapOptions.defaults().withTimeout(Duration.ofSeconds(2));
        try (RemoteHashMap<Integer, Integer> map = RemoteHashMap.open(session, "stock", Codec.INT, Codec.INT, options)) {
            assertThat(map.get(1)).isEqualTo(2);
            assertThatThrownBy(() -> map.remove(1)).isInstanceOf(LeaseException.class);
        }
    }

    @Override
    public void close() {
        session.close();
        cluster.close();
    }
}
