package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.benchmarks.report.Measured;
import io.leasehold.benchmarks.subject.LeaseholdConnector;
import io.leasehold.benchmarks.subject.PlainRing;
import io.leasehold.benchmarks.subject.RpcConnector;
import io.leasehold.benchmarks.subject.RpcServer;
import io.leasehold.benchmarks.worker.LoadMap;
import io.leasehold.benchmarks.worker.ReadMap;
import io.leasehold.benchmarks.worker.RunAccesses;
import io.leasehold.benchmarks.worker.RunCrowd;
import io.leasehold.benchmarks.worker.RunMap;
import io.leasehold.benchmarks.worker.RunRecovery;
import io.leasehold.benchmarks.worker.RunRegistrations;
import io.leasehold.benchmarks.worker.Workbench;
import io.leasehold.benchmarks.workload.Client;
import io.leasehold.benchmarks.workload.Connector;
import io.leasehold.benchmarks.workload.Distribution;
import io.leasehold.benchmarks.workload.MapStore;
import io.leasehold.benchmarks.workload.Mix;
import io.leasehold.benchmarks.workload.Records;
import io.leasehold.benchmarks.workload.Requests;
import io.leasehold.benchmarks.workload.Workload;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Protection;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.testkit.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// What `bench protection`, `recovery` and `scaling` run does what it says, in one process.
final class BaselineTest {
    private static final long NANOS = 20_000_000;
    private static final Set<LeaseWork> GRANTS =
            EnumSet.of(LeaseWork.GRANT, LeaseWork.GRANT_CARRYING, LeaseWork.GRANTS_16, LeaseWork.GRANTS_64);

    private static MemoryNode node() {
        return MemoryNode.start(NodeOptions.ofMemory(64 << 20).withDevice(DeviceOptions.soft().withMaxWindows(1 << 17)));
    }

    @Test
    void rpcAnswersEachRequestWithItsOwn() throws Exception {
        try (RpcServer server = new RpcServer(); Client client = new RpcConnector(server.address().toString(), Link.TCP).connect()) {
            MapStore map = client.map("any", 0);
            Records records = new Records(4096);
            assertThat(map.get(Records.key(7))).isNull();
            Requests requests = new Requests();
            for (int entry = 0; entry < 200; entry++) {
                requests.addWrite(Records.key(entry), records.value(entry));
            }
            map.execute(requests);
            requests.clear();
            for (int entry = 0; entry < 200; entry++) {
                requests.addRead(Records.key(entry));
            }
            requests.addWrite(Records.key(3), new Records(8).value(3));
            map.execute(requests);
            for (int entry = 0; entry < 200; entry++) {
                records.check(entry, requests.found(entry));
            }
            new Records(8).check(3, map.get(Records.key(3)));
            List<byte[]> some = LongStream.range(0, 100).mapToObj(Records::key).toList();
            map.remove(some);
            assertThat(map.get(Records.key(99))).isNull();
            records.check(100, map.get(Records.key(100)));
        }
    }

    /// Mix D inserts, and what a turn inserts it removes.
    @Test
    void rpcTakesInsertions() throws Exception {
        try (RpcServer server = new RpcServer();
                Workbench workbench = new Workbench(new RpcConnector(server.address().toString(), Link.TCP).connect())) {
            Workload workload = new Workload(Mix.D, Distribution.LATEST, 64, 100);
            new LoadMap(workload.map(), 0, 100, 100, 64).perform(workbench);
            assertThat(new RunMap(workload, 64, 0, NANOS, 1, 0).perform(workbench).operations()).isPositive();
            assertThat(server.size()).isEqualTo(100);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 64})
    void registrationsAreMeasured(int count) throws Exception {
        try (RpcServer server = new RpcServer();
                Workbench workbench = new Workbench(new RpcConnector(server.address().toString(), Link.TCP).connect())) {
            Measured measured = new RunRegistrations(count, NANOS).perform(workbench);
            assertThat(measured.operations()).isPositive().satisfies(operations -> assertThat(operations % count).isZero());
        }
    }

    @ParameterizedTest
    @EnumSource(RunAccesses.Part.class)
    void memoryAccessesAreMeasured(RunAccesses.Part part) throws Exception {
        try (RpcServer server = new RpcServer();
                Workbench workbench = new Workbench(new RpcConnector(server.address().toString(), Link.TCP).connect())) {
            Measured measured = new RunAccesses(part, 1000, 64, 64, NANOS).perform(workbench);
            assertThat(measured.operations()).isPositive().satisfies(operations -> assertThat(operations % 64).isZero());
        }
    }

    @Test
    void aReaderFindsAllEntries() throws Exception {
        try (RpcServer server = new RpcServer();
                Workbench workbench = new Workbench(new RpcConnector(server.address().toString(), Link.TCP).connect())) {
            Workload workload = new Workload(Mix.C, Distribution.UNIFORM, 64, 100);
            new LoadMap(workload.map(), 0, 100, 100, 64).perform(workbench);
            assertThat(new ReadMap(workload).perform(workbench)).isEqualTo(100);
        }
    }

    @Test
    void aHolderTakesEveryValue() throws Exception {
        try (MemoryNode node = node(); Session session = Session.connect(node.address(), SessionOptions.defaults())) {
            ValueHolder holder = new ValueHolder(64);
            try (RemoteHashMap<byte[], ValueHolder> map = RemoteHashMap.open(session, "flyweights", Codec.BYTES, holder.codec())) {
                Map<Long, byte[]> values = Map.of(1L, new Records(64).value(1), 2L, new Records(8).value(2));
                values.forEach((entry, value) -> {
                    holder.set(value);
                    map.set(Records.key(entry), holder);
                });
                values.forEach((entry, value) -> {
                    assertThat(map.get(Records.key(entry))).isSameAs(holder);
                    assertThat(Arrays.copyOf(holder.bytes(), holder.length())).isEqualTo(value);
                });
            }
        }
    }

    @Test
    void aRingCarriesFramesThereAndBack(@TempDir Path directory) throws Exception {
        Path file = directory.resolve("ring");
        AtomicBoolean isOver = new AtomicBoolean();
        try (PlainRing first = new PlainRing(file, true); PlainRing second = new PlainRing(file, false)) {
            assertThat(second.takeAll(PlainRing.REQUEST_BYTES)).isZero();
            Thread echo = Thread.ofPlatform().start(() -> {
                while (!isOver.get()) {
                    int count = second.takeAll(PlainRing.REQUEST_BYTES);
                    for (int i = 0; i < count; i++) {
                        second.put(PlainRing.ANSWER_BYTES);
                    }
                    second.publish();
                    Thread.yield();
                }
            });
            for (int i = 0; i < 100; i++) {
                first.exchange(1 + i % 64);
            }
            isOver.set(true);
            echo.join();
            assertThat(first.takeAll(PlainRing.ANSWER_BYTES)).isZero();
        }
    }

    @ParameterizedTest
    @EnumSource(LeaseWork.class)
    @Tag("long")
    void leasesDoTheirWork(LeaseWork work) throws IOException {
        try (MemoryNode node = node(); Session session = Session.connect(node.address(), SessionOptions.defaults())) {
            LeaseWork.Step step = work.on(session);
            for (int i = 0; i < 100; i++) {
                step.run();
            }
            int kept = GRANTS.contains(work) ? 0 : 1;
            Await.until(Duration.ofSeconds(60), "leases that are left: " + kept, () -> node.counts().leases() == kept);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("long")
    void recoveryIsMeasured(boolean isReconnecting) throws Exception {
        try (MemoryNode node = node();
                Workbench workbench = new Workbench(
                        new LeaseholdConnector(node.address().toString(), Link.LOCAL, Protection.STRUCTURE, 0).connect())) {
            Measured measured = new RunRecovery(node.address().toString(), Link.TCP, isReconnecting, NANOS).perform(workbench);
            assertThat(measured.operations()).isPositive();
            assertThat(measured.latencies().getMinValue()).isPositive();
        }
    }

    /// The updates of one subject would outdate what the others remember.
    @Test
    @Tag("long")
    void eachProtectionHasItsOwnMapWhichAnotherProcessMayFill() throws Exception {
        try (MemoryNode node = node()) {
            LeaseholdConnector block = new LeaseholdConnector(node.address().toString(), Link.LOCAL, Protection.BLOCK, 100);
            Connector structure = new LeaseholdConnector(node.address().toString(), Link.LOCAL, Protection.STRUCTURE, 100);
            try (Client loader = block.loader().connect(); Client filled = block.connect(); Client other = structure.connect()) {
                loader.map("any", 1).set(Records.key(1), new Records(64).value(1));
                new Records(64).check(1, filled.map("any", 1).get(Records.key(1)));
                assertThat(other.map("any", 1).get(Records.key(1))).isNull();
            }
        }
    }

    @Test
    void aCrowdReadsAtOnce() throws Exception {
        try (MemoryNode node = node()) {
            Connector connector = new LeaseholdConnector(node.address().toString(), Link.LOCAL, Protection.STRUCTURE, 100);
            try (Workbench workbench = new Workbench(connector.connect())) {
                Workload workload = new Workload(Mix.C, Distribution.UNIFORM, 64, 100);
                new LoadMap(workload.map(), 0, 100, 100, 64).perform(workbench);
                // A turn of one nanosecond ends after each client's first operation.
                assertThat(new RunCrowd(connector, workload, 4, 1, 1).perform(workbench).operations()).isEqualTo(4);
                assertThat(new RunCrowd(connector, workload, 4, NANOS, 1).perform(workbench).nanos()).isGreaterThanOrEqualTo(NANOS);
            }
        }
    }
}
