/// Opens work queues, which the client of machines then reaches.
package io.leasehold.structures.internal.client.work;
