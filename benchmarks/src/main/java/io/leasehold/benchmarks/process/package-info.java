/// Starts child processes, pins them to processors, and cleans up after them.
@NullMarked
package io.leasehold.benchmarks.process;

import org.jspecify.annotations.NullMarked;
