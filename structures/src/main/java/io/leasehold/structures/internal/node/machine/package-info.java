/// The host of state machines, which keeps the failures of a user's code with one object.
package io.leasehold.structures.internal.node.machine;
