/// The threads and futures of asynchronous operations.
package io.leasehold.structures.internal.client.async;
