/// Opens, creates and destroys a structure by requests that each take several steps, at all its nodes at once.
package io.leasehold.lease.internal.client.lookup;
