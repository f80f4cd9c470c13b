/// The soak test: `bin/leasehold soak`.
///
/// The checker sends every operation to a client process and receives its response. It therefore knows the order of all invocations
/// and responses, and which operations a killed client had in flight, without keeping a history.
@NullMarked
package io.leasehold.trials.soak;

import org.jspecify.annotations.NullMarked;
