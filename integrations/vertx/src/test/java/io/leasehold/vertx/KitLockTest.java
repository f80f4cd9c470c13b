package io.leasehold.vertx;

import io.leasehold.testsupport.Tier;
import io.vertx.core.json.JsonObject;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.tests.shareddata.ClusteredAsynchronousLockTest;
import org.junit.Assume;
import org.junit.ClassRule;
import org.junit.Test;
import org.junit.experimental.categories.Category;

@Category(Tier.LongTests.class)
@SuppressWarnings("JUnitMethodInvoked") // The overrides only switch the tests on.
public final class KitLockTest extends ClusteredAsynchronousLockTest {
    @ClassRule
    public static final KitNodes NODES = KitNodes.oneVolatile();

    private final JsonObject settings = KitNodes.settings();

    @Override
    protected ClusterManager getClusterManager() {
        return new LeaseholdClustering(settings);
    }

    @Test
    @Override
    public void testReleaseTwice() throws Exception {
        Assume.assumeFalse("it times two entries of a new log", KitNodes.areDurable());
        super.testReleaseTwice();
    }

    /// The kit ignores this test and the next unless they are overridden.
    @Test
    @Override
    public void testLockReleasedForClosedNode() throws Exception {
        super.testLockReleasedForClosedNode();
    }

    @Test
    @Override
    public void testLockReleasedForKilledNode() throws Exception {
        super.testLockReleasedForKilledNode();
    }
}
