/// A session's control path: its connection to the node, requests in flight, timers, and its bounds on the node's clock.
package io.leasehold.lease.internal.client.control;
