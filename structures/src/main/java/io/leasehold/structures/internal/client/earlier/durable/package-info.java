/// The locks of a durable cluster that has a member of 0.5.0 or earlier, or does not replicate its locks.
package io.leasehold.structures.internal.client.earlier.durable;
