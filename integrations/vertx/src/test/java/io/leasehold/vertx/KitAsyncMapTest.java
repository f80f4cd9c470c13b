package io.leasehold.vertx;

import io.leasehold.testsupport.Tier;
import io.vertx.core.json.JsonObject;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.tests.shareddata.ClusteredAsyncMapTest;
import org.junit.ClassRule;
import org.junit.experimental.categories.Category;

@Category(Tier.LongTests.class)
public final class KitAsyncMapTest extends ClusteredAsyncMapTest {
    @ClassRule
    public static final KitNodes NODES = KitNodes.oneVolatile();

    private final JsonObject settings = KitNodes.settings();

    @Override
    protected ClusterManager getClusterManager() {
        return new LeaseholdClustering(settings);
    }
}
