/// The system clock and a queue of timers.
package io.leasehold.lease.internal.time;
