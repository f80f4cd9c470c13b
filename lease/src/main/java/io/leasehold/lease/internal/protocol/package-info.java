/// What a node and its clients agree on: the control messages and their encoding, lease words, and what a device must support.
package io.leasehold.lease.internal.protocol;
