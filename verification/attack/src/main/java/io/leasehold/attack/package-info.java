/// Programs that attack Leasehold: hostile clients, and inputs that nobody should send. Never shipped.
@org.jspecify.annotations.NullMarked
package io.leasehold.attack;
