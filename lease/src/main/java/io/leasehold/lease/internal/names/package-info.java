/// The names that the library gives a meaning to.
package io.leasehold.lease.internal.names;
