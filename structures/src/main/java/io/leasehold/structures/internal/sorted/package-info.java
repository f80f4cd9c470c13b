/// A sorted map of bytes as a replicated object: its operations, and the state that nodes keep.
package io.leasehold.structures.internal.sorted;
