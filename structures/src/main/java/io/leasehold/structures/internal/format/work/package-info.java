/// The stored root and settings of a work queue.
package io.leasehold.structures.internal.format.work;
