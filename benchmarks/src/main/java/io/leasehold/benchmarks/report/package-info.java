/// Runs trials in interleaved rounds, and turns their measurements into tables, plots and verdicts.
@NullMarked
package io.leasehold.benchmarks.report;

import org.jspecify.annotations.NullMarked;
