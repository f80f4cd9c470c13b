package io.leasehold.checks;

import io.leasehold.lease.NodeMain;
import io.leasehold.rig.Child;
import io.leasehold.rig.TestCluster;
import io.leasehold.rig.TestNode;
import io.leasehold.testsupport.Jvm;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// What the process of a node runs.
enum Version {
    V0_1_0, V0_2_0, V0_3_0, V0_4_0, V0_5_0, CURRENT;

    static Version of(Release release) {
        return valueOf(release.name());
    }

    /// The classes of the tests give a node the object type [Journal].
    String classPath() throws IOException {
        return this == CURRENT ? Project.CLASS_PATH
                : Project.withLibraries(Release.valueOf(name()).jar(), Project.MODULE.resolve("target/test-classes"));
    }

    /// Starts a volatile node of each version, with further flags.
    static TestCluster start(List<Version> versions, String... flags) throws IOException {
        return start(TestCluster.inMemory(versions.size()), versions, flags);
    }

    private static TestCluster start(TestCluster cluster, List<Version> versions, String... flags) throws IOException {
        for (TestNode node : cluster.nodes()) {
            node.release(versions.get(node.number()).classPath());
        }
        return cluster.memory(192 << 20).inProcesses(_ -> Child.small(Jvm.of(NodeMain.class)).arguments(flags)).startAll();
    }

    /// Starts a durable member of each version.
    static TestCluster startDurable(List<Version> versions, Path directory) throws IOException {
        return start(TestCluster.durable(directory, versions.size()), versions);
    }
}
