package io.leasehold.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.StructureInfo;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Any address of a durable cluster leads to all members and to the same names.
@Timeout(180)
final class ClusterIdentityTest {
    private static RemoteHashMap<Integer, Integer> map(Leasehold client, String name) {
        return client.map(name, Codec.INT, Codec.INT).open();
    }

    @Test
    void anyMemberLeadsToTheSameNames_alsoWithoutNodeZero(@TempDir Path directory) {
        try (TestCluster cluster = new TestCluster(directory, 3);
                Leasehold first = Leasehold.connect(cluster.addresses().getFirst());
                Leasehold last = Leasehold.connect(cluster.addresses().getLast());
                Leasehold two = Leasehold.connect(cluster.addresses().get(2) + "," + cluster.addresses().get(1))) {
            map(first, "shared").put(1, 1);
            assertThat(List.of(last, two)).allSatisfy(client -> assertThat(map(client, "shared").get(1)).isEqualTo(1));
            // A client of 0.2.0 with one address stores it there.
            map(Leasehold.on(last.session()), "own").put(2, 2);
            assertThat(map(last, "own").get(2)).isEqualTo(2);
            assertThat(last.list()).map(StructureInfo::name).containsExactly("own", "shared");

            cluster.stop(0);
            two.counter("late").open().set(3);
            assertThat(first.counter("late").open().get()).isEqualTo(3);
            assertThat(first.list()).map(StructureInfo::name).containsExactly("late", "shared");
            last.list().forEach(last::destroy);
            assertThat(last.list()).isEmpty();
        }
    }
}
