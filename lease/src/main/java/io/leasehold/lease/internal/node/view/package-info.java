/// Shows a heap's memory to the readers on the node's host, and takes it away from them.
package io.leasehold.lease.internal.node.view;
