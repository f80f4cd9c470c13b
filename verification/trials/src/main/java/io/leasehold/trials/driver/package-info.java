/// What the trials share: the driver of their schedules, their processes, and the checks that several make.
@NullMarked
package io.leasehold.trials.driver;

import org.jspecify.annotations.NullMarked;
