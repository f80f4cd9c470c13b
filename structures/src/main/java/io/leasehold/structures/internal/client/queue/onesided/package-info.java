/// The operations of a queue by one-sided verbs.
package io.leasehold.structures.internal.client.queue.onesided;
