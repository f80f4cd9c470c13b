/// The record that a node publishes in the discovery registry, and failure detection from its heartbeats.
package io.leasehold.lease.internal.membership;
