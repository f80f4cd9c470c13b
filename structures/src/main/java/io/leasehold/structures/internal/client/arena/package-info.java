/// Paged remote memory: an allocator, a page cache over leased regions, and page faults for native code.
package io.leasehold.structures.internal.client.arena;
