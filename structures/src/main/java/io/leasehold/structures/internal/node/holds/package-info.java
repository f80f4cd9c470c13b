/// The machine that decides who holds a name.
package io.leasehold.structures.internal.node.holds;
