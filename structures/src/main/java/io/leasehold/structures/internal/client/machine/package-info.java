/// The client of a state machine that has no replicas.
package io.leasehold.structures.internal.client.machine;
