package io.leasehold.vertx;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.leasehold.rig.TestCluster;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.rules.ExternalResource;

/// The nodes for a class of Vert.x's own tests, in other processes. Each test has a cluster name of its own, and each instance a client.
public final class KitNodes extends ExternalResource {
    private static final AtomicInteger TESTS = new AtomicInteger();
    /// Those of the outermost rule, so that a suite can choose for its classes.
    private static volatile TestCluster running;
    private static volatile boolean areRunningDurable;

    private final boolean isDurable;
    private Path root;

    private KitNodes(boolean isDurable) {
        this.isDurable = isDurable;
    }

    static KitNodes oneVolatile() {
        return new KitNodes(false);
    }

    static KitNodes threeDurable() {
        return new KitNodes(true);
    }

    @Override
    protected void before() throws IOException {
        if (running == null) {
            root = Files.createTempDirectory("leasehold-vertx");
            TestCluster nodes = isDurable ? TestCluster.durable(root, 3) : TestCluster.inMemory(1);
            running = nodes.memory(1L << 30).inProcesses().startAll();
            areRunningDurable = isDurable;
        }
    }

    @Override
    protected void after() {
        if (root != null) {
            running.close();
            running = null;
            try {
                MoreFiles.deleteRecursively(root, RecursiveDeleteOption.ALLOW_INSECURE);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            root = null;
        }
    }

    static boolean areDurable() {
        return areRunningDurable;
    }

    /// The settings of one test. Without `host`, some tests would listen on an interface that Vert.x picks.
    static JsonObject settings() {
        return new JsonObject().put("nodes", running.list()).put("name", "kit-" + TESTS.incrementAndGet()).put("host", "127.0.0.1")
                .put("classes", "io.vertx.tests.**");
    }
}
