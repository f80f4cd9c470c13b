/// A client's holds and places in line.
package io.leasehold.structures.internal.client.holds;
