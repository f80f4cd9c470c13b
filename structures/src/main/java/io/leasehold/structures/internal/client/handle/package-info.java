/// What outlives sessions: a handle attaches to its structure when it is used, reconnects, retries, and sweeps.
package io.leasehold.structures.internal.client.handle;
