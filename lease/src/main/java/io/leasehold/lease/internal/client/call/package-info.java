/// The client's end of the call path: it connects on demand, matches responses to calls, and applies timeouts.
package io.leasehold.lease.internal.client.call;
