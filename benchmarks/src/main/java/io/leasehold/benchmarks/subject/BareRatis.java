package io.leasehold.benchmarks.subject;

import com.google.common.net.HostAndPort;
import io.leasehold.benchmarks.QuietLogging;
import io.leasehold.benchmarks.process.Build;
import io.leasehold.benchmarks.process.Host;
import io.leasehold.benchmarks.process.JavaServer;
import io.leasehold.benchmarks.process.NativeServer;
import io.leasehold.benchmarks.process.Poll;
import io.leasehold.benchmarks.process.Resources;
import io.leasehold.benchmarks.workload.Client;
import io.leasehold.benchmarks.workload.Connector;
import io.leasehold.benchmarks.workload.MapStore;
import io.leasehold.benchmarks.workload.QueueStore;
import io.leasehold.benchmarks.workload.Quorum;
import io.leasehold.benchmarks.workload.Requests;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Tls;
import io.leasehold.replication.stream.OutgoingStreams;
import io.leasehold.testsupport.Jvm;
import io.leasehold.testsupport.Ports;
import io.leasehold.testsupport.internal.ProcessMeter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// Three processes that run one group of Ratis and nothing else, to show which costs of a replicated write are Ratis's.
///
/// They have a node's `RatisSettings` and `Wakeup`, and its streams over TCP. Each writer has such a stream too, and so a
/// thread at the leader, whereas the writers of a node's client share one. That thread submits the write as an entry of its own, and the
/// applier responds.
///
/// They lack the proposer, the watermark and its barrier, sessions, rights, lanes and tables. The state machine is empty and takes no
/// snapshots, so the log grows until the run ends. They also lack the `Acknowledger`, so a follower responds from Ratis's pool.
public record BareRatis(List<String> members, List<Long> pids) implements Connector {
    public static final String SETTINGS = "3 members of bare Ratis with an empty state machine, and a node's settings and streams";
    static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

    /// Starts the members, which end with `resources`.
    public static BareRatis start(Host host, Resources resources) throws IOException {
        List<String> members = Stream.generate(() -> NativeServer.LOOPBACK + ":" + Ports.unused()).limit(Quorum.MEMBERS).toList();
        List<Long> pids = new ArrayList<>();
        for (int member = 0; member < members.size(); member++) {
            String name = "ratis-" + member;
            pids.add(resources.add(JavaServer.start(name, host, Jvm.of(BareRatisMember.class).options(Build.NODE_OPTIONS)
                    .options(ProcessMeter.OPTION, "-Djava.util.logging.config.class=" + QuietLogging.class.getName())
                    .arguments(List.of(member, host.directory().resolve(name))).arguments(members))).pid());
        }
        return new BareRatis(members, List.copyOf(pids));
    }

    static int portOf(String address) {
        return HostAndPort.fromString(address).getPort();
    }

    static OutgoingStreams streams(int self, List<String> members) {
        return new OutgoingStreams(self, _ -> CompletableFuture.failedFuture(new IllegalStateException("a member has called itself")),
                DeviceOptions.soft().withAddress(NativeServer.LOOPBACK, 0), Tls.NONE, member -> List.of(members.get(member)),
                System::nanoTime);
    }

    @Override
    public Client connect() {
        return new Writer(streams(members.size(), members));
    }

    /// Logs each key with its value, and can read nothing.
    private static final class Writer implements Client, MapStore {
        private final OutgoingStreams streams;
        private volatile int leader;

        Writer(OutgoingStreams streams) {
            this.streams = streams;
        }

        @Override
        public MapStore map(String name, long entries) {
            return this;
        }

        @Override
        public void set(byte[] key, byte[] value) throws IOException {
            byte[] request = ByteBuffer.allocate(1 + key.length + value.length).put(BareRatisMember.WRITE).put(key).put(value).array();
            Poll.until("a leader commits the write", () -> {
                int member = leader;
                boolean isCommitted = false;
                try {
                    byte[] response = streams.call(member, request, CALL_TIMEOUT);
                    isCommitted = response != null && response.length > 0;
                    return isCommitted;
                } finally {
                    if (!isCommitted && leader == member) {
                        leader = (member + 1) % Quorum.MEMBERS;
                    }
                }
            });
        }

        @Override
        public byte[] get(byte[] key) {
            throw onlyWrites();
        }

        @Override
        public void execute(Requests requests) {
            throw onlyWrites();
        }

        @Override
        public void remove(List<byte[]> keys) {
            throw onlyWrites();
        }

        @Override
        public QueueStore queue(String name) {
            throw onlyWrites();
        }

        private static UnsupportedOperationException onlyWrites() {
            return new UnsupportedOperationException("bare Ratis takes only single writes");
        }

        @Override
        public void close() {
            streams.close();
        }
    }
}
