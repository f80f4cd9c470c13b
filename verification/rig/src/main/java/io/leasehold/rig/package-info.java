/// Clusters and child processes for tests, trials and benchmarks. Begin with [io.leasehold.rig.TestCluster].
@NullMarked
package io.leasehold.rig;

import org.jspecify.annotations.NullMarked;
