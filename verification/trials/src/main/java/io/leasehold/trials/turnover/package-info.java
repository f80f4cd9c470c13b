/// The client of `test-cluster/turnover.sh`, which works on while all the nodes that it was given are replaced.
@NullMarked
package io.leasehold.trials.turnover;

import org.jspecify.annotations.NullMarked;
