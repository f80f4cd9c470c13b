/// Timeouts, backoff, and the loop that waits for a node.
package io.leasehold.structures.internal.retry;
