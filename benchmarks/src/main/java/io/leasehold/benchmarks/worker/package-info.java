/// The client processes that generate load, and the tasks that they run.
@NullMarked
package io.leasehold.benchmarks.worker;

import org.jspecify.annotations.NullMarked;
