/// A session's data path: it posts chains of one-sided operations, awaits their completions, and replays them after a recovery.
package io.leasehold.lease.internal.client.data;
