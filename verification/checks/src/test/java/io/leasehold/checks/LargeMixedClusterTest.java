package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.Cluster;
import io.leasehold.lease.Lease;
import io.leasehold.lease.Membership;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NamedMemory;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.Placement;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.MemcachedConf;
import io.leasehold.rdma.Rendezvous;
import io.leasehold.rig.TestCluster;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Memcached;
import io.leasehold.testsupport.internal.Owned;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/// A released node and a released client share a memcached with so many current nodes that one of those summarises it.
@Tag("long")
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ExtendWith(ReleasesFirst.class)
final class LargeMixedClusterTest {
    private static final String ID = "mixed";
    private static final int NODES = 20;
    private static final Duration WAIT = Duration.ofSeconds(30);

    private final Owned owned = new Owned();

    @AfterEach
    void closeAll() {
        owned.close();
    }

    @Test
    void clientsOfBothVersionsFindAllNodes_alsoAfterTheRegistryHasRestarted(@TempDir Path directory) throws Exception {
        Memcached memcached = owned.add(Memcached.start());
        MemcachedConf conf = new MemcachedConf(memcached.host(), memcached.port());
        Path file = Files.writeString(directory.resolve("memcached.conf"), conf.host() + "\n" + conf.port() + "\n");
        TestCluster released = owned.add(Version.start(List.of(Version.V0_1_0), "--conf", file.toString(), "--cluster", ID));
        Rendezvous registry = owned.add(Rendezvous.memcached(conf, ID, WAIT));
        for (int number = 1; number < NODES; number++) {
            MemoryNode node = owned.add(MemoryNode.start(NodeOptions.ofMemory(1 << 20).withNode(number).withLimits(4, 64, 16)));
            owned.add(node.join(registry, Membership.PERIOD));
        }
        Cluster cluster = owned.add(Cluster.watch(conf, ID, WAIT));
        cluster.await(NODES, WAIT);
        Await.until(WAIT, "a node summarises", () -> registry.lookup("summary/header") != null);
        assertThat(nodesFoundByAReleasedClient(conf)).hasSize(NODES);
        assertIdlingWorksAtTheReleasedNode(cluster, owned.add(Session.connect(released.endpoints().getFirst(), SessionOptions.defaults())));

        memcached.kill();
        memcached.restart();

        Await.until(WAIT, "a node summarises again", () -> registry.lookup("summary/header") != null);
        assertThat(nodesFoundByAReleasedClient(conf)).hasSize(NODES);
        cluster.await(NODES, WAIT);
        released.close();
        Await.until(WAIT, "the released node is suspect", () -> cluster.member(0).isSuspect());
    }

    private void assertIdlingWorksAtTheReleasedNode(Cluster cluster, Session observer) {
        cluster.setIdleTimeout(Duration.ofMillis(20));
        Session session = owned.add(Session.connect(cluster, SessionOptions.defaults()));
        NamedMemory word = session.openOrCreate("word", 64, Placement.on(0));
        for (long round = 0; round < 3; round++) {
            try (Lease lease = session.acquireWrite(word, WAIT)) {
                assertThat(lease.fetchAndAdd(0, 1)).isEqualTo(round);
            }
            Await.until(WAIT, "only the observer is connected", () -> observer.report().inUse().sessions() == 1);
        }
    }

    private static List<?> nodesFoundByAReleasedClient(MemcachedConf conf) throws Exception {
        List<URL> classPath = new ArrayList<>();
        for (String entry : Pattern.compile(File.pathSeparator).splitAsStream(Project.withLibraries(Release.V0_1_0.jar())).toList()) {
            classPath.add(Path.of(entry).toUri().toURL());
        }
        try (URLClassLoader release = new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            Class<?> confs = release.loadClass(MemcachedConf.class.getName());
            Class<?> clusters = release.loadClass(Cluster.class.getName());
            Object ownConf = confs.getConstructor(String.class, int.class).newInstance(conf.host(), conf.port());
            try (AutoCloseable cluster = (AutoCloseable) clusters.getMethod("watch", confs, String.class, Duration.class)
                    .invoke(null, ownConf, ID, WAIT)) {
                return (List<?>) clusters.getMethod("await", int.class, Duration.class).invoke(cluster, NODES, WAIT);
            }
        }
    }
}
