/// Replicated memory, on which a replicated counter is built too.
package io.leasehold.structures.internal.client.bytes;
