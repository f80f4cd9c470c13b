package io.leasehold.structures;

import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DynamicNode;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;

/// Guava's suites on structures whose operations the node runs.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class CalledSuitesTest {
    private final Leasehold client = Leasehold.embedded();

    @AfterAll
    void close() {
        client.close();
    }

    @TestFactory
    List<DynamicNode> map() {
        return GuavaSuites.of(RemoteHashMapGuavaTest.suite("called map",
                client.map("map", Codec.UTF_8, Codec.UTF_8).options(MapWorld.OPTIONS).path(AccessPath.CALLS).open()));
    }

    @TestFactory
    List<DynamicNode> queue() {
        return GuavaSuites.of(RemoteQueueGuavaTest.suite("called queue", client.queue("queue", Codec.UTF_8)
                .options(QueueOptions.unbounded().withSlotsPerSegment(4).withCapacity(16)).path(AccessPath.CALLS).open()));
    }
}
