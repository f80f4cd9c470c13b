/// The subcommands of `bin/leasehold bench`, with their options and trials.
@NullMarked
package io.leasehold.benchmarks.command;

import org.jspecify.annotations.NullMarked;
