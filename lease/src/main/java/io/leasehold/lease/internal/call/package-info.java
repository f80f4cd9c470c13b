/// The transport of calls, which is the same at both ends: a queue pair with flow control, and the fragmenting of payloads.
package io.leasehold.lease.internal.call;
