/// The driver of the rehearsal and of its two presets, the replicated torture and the soak.
@NullMarked
package io.leasehold.trials.driver;

import org.jspecify.annotations.NullMarked;
