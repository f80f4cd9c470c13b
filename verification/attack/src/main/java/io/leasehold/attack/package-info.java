/// The fuzzer, which feeds malformed inputs to every decoder of Leasehold. Never shipped.
@org.jspecify.annotations.NullMarked
package io.leasehold.attack;
