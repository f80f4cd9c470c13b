/// The YCSB-style workloads, and the interfaces through which they reach a measured system.
@NullMarked
package io.leasehold.benchmarks.workload;

import org.jspecify.annotations.NullMarked;
