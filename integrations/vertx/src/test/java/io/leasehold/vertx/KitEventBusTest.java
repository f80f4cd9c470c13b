package io.leasehold.vertx;

import io.leasehold.testsupport.Tier;
import io.vertx.core.json.JsonObject;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.tests.eventbus.ClusteredEventBusTest;
import org.junit.ClassRule;
import org.junit.experimental.categories.Category;

@Category(Tier.LongTests.class)
public final class KitEventBusTest extends ClusteredEventBusTest {
    @ClassRule
    public static final KitNodes NODES = KitNodes.oneVolatile();

    private final JsonObject settings = KitNodes.settings();

    @Override
    protected ClusterManager getClusterManager() {
        return new LeaseholdClustering(settings);
    }
}
