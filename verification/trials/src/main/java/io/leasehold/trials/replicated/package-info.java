/// The torture of a durable cluster: `bin/leasehold torture --replicas 3`.
///
/// The nodes are processes with data directories. The clients are threads of the checker, so all operations are timed by one clock.
@NullMarked
package io.leasehold.trials.replicated;

import org.jspecify.annotations.NullMarked;
