/// What is stored of a state machine besides its state.
package io.leasehold.structures.internal.format.machine;
