package io.leasehold.replication;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.lease.Quota;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.structures.KeyOrder;
import io.leasehold.structures.Leasehold;
import io.leasehold.testsupport.Relay;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A leader admits a write, loses the connection, and refuses the retry because the quota is used up by then.
@Tag("long")
@Timeout(120)
final class RefusedRetryTest {
    private final AtomicReference<Supplier<Quota>> quota = new AtomicReference<>(() -> Quota.UNLIMITED);
    private final AccessPolicy policy = new AccessPolicy() {
        @Override
        public boolean allows(String principal, Target target, Set<AccessRight> rights) {
            return true;
        }

        @Override
        public Quota quota(String principal) {
            return principal.equals("shop") ? quota.get().get() : Quota.UNLIMITED;
        }
    };

    @Test
    void theCallerIsNotToldThatNothingWasChanged(@TempDir Path root) throws IOException {
        SessionOptions shop = SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(Link.TCP)).withPrincipal("shop");
        try (TestCluster cluster = TestCluster.durable(root, 1).options(usual -> usual.withPolicy(policy)).startAll();
                Relay relay = new Relay(EndpointAddress.parse(cluster.addresses().getFirst()).port());
                Leasehold client = Leasehold.builder().nodes(relay.address()).options(shop).connect()) {
            Map<Integer, byte[]> map = client.sortedMap("map", KeyOrder.INT, Codec.BYTES).replicas(1).timeout(TestCluster.LONG).open();
            map.put(0, new byte[1 << 20]);
            quota.set(() -> {
                quota.set(() -> new Quota(1 << 20, 10, 1000));
                relay.cut();
                relay.restore();
                return Quota.UNLIMITED;
            });

            assertThatThrownBy(() -> map.put(1, new byte[1])).isInstanceOf(OutcomeUnknownException.class)
                    .hasMessageContaining("refused the retry");
            assertThatThrownBy(() -> map.put(2, new byte[1])).isInstanceOf(CapacityException.class);
        }
    }
}
