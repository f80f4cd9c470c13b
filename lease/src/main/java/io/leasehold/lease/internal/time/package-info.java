/// The system clock and a timing wheel.
package io.leasehold.lease.internal.time;
