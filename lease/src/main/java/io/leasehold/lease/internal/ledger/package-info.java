/// The account of what a node keeps on its Java heap for its clients.
package io.leasehold.lease.internal.ledger;
