/// What a node tells its probes and its metrics.
package io.leasehold.lease.internal.signals;
