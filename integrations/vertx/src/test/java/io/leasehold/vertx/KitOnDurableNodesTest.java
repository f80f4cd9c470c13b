package io.leasehold.vertx;

import io.leasehold.testsupport.Tier;
import org.junit.ClassRule;
import org.junit.experimental.categories.Category;
import org.junit.runner.RunWith;
import org.junit.runners.Suite;

/// All of Vert.x's tests again, with three replicas of everything.
@Category(Tier.LongTests.class)
@RunWith(Suite.class)
@Suite.SuiteClasses({KitEventBusTest.class, KitAsyncMapTest.class, KitLockTest.class, KitCounterTest.class, KitHighAvailabilityTest.class,
    KitComplexFailOverTest.class, KitFaultToleranceTest.class, KitNodeInfoTest.class})
public final class KitOnDurableNodesTest {
    @ClassRule
    public static final KitNodes NODES = KitNodes.threeDurable();
}
