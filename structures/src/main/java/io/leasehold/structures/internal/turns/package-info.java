/// Gives a client that keeps losing the race for a key a turn, in which the others leave that key alone. No result depends on a turn.
package io.leasehold.structures.internal.turns;
