package io.leasehold.structures;

import io.leasehold.lease.SessionOptions;
import io.leasehold.rig.TestCluster;
import java.nio.file.Path;

/// The nodes on which the tests of semaphores and elections run.
final class Deployments {
    private Deployments() {
    }

    /// @param kind `durable` or `alone` for one node, and anything else for two volatile ones
    static TestCluster cluster(String kind, Path root) {
        return kind.equals("durable") ? TestCluster.durable(root, 1) : TestCluster.inMemory(kind.equals("alone") ? 1 : 2);
    }

    static Leasehold as(TestCluster cluster, String principal) {
        return cluster.connect(SessionOptions.defaults().withPrincipal(principal));
    }
}
