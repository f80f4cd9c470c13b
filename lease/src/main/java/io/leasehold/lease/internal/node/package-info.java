/// The node's control loop and its handlers for connections and requests. No node package uses a client package.
package io.leasehold.lease.internal.node;
