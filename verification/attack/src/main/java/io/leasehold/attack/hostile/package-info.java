/// Hostile clients, and the node and the honest client that `bin/leasehold attack` starts to test them against.
@org.jspecify.annotations.NullMarked
package io.leasehold.attack.hostile;
