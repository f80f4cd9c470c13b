/// What a resident engine needs of a node, and how clients reach it. Only the module `structures` uses this package.
package io.leasehold.lease.internal.resident;
