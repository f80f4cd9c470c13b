/// The servers and clients of the measured systems: Leasehold and its baselines.
@NullMarked
package io.leasehold.benchmarks.subject;

import org.jspecify.annotations.NullMarked;
