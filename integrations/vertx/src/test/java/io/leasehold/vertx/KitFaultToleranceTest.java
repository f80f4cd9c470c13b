package io.leasehold.vertx;

import io.leasehold.testsupport.Tier;
import io.vertx.core.json.JsonObject;
import io.vertx.core.spi.VertxServiceProvider;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.tests.eventbus.FaultToleranceTest;
import java.util.List;
import java.util.ServiceLoader;
import java.util.stream.Stream;
import org.junit.ClassRule;
import org.junit.experimental.categories.Category;

@Category(Tier.SystemTests.class)
public final class KitFaultToleranceTest extends FaultToleranceTest {
    @ClassRule
    public static final KitNodes NODES = KitNodes.oneVolatile();

    private final JsonObject settings = KitNodes.settings();

    @Override
    protected ClusterManager getClusterManager() {
        return new LeaseholdClustering(settings);
    }

    /// The other JVMs find the manager as a service. The kit has a service too, which would ignore `host`, so ours has to come first.
    @Override
    protected List<String> getExternalNodeSystemProperties() {
        assertTrue(ServiceLoader.load(VertxServiceProvider.class).findFirst().orElseThrow() instanceof LeaseholdClustering);
        return Stream.concat(Stream.of("--enable-native-access=ALL-UNNAMED", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"),
                settings.stream().map(setting -> "-Dleasehold.vertx." + setting.getKey() + "=" + setting.getValue())).toList();
    }
}
