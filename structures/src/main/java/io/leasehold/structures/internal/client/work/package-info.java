/// The client of a work queue, replicated or not.
package io.leasehold.structures.internal.client.work;
