/// The node's end of the call path: it authorises calls and passes them to their providers, off the control thread.
package io.leasehold.lease.internal.node.call;
