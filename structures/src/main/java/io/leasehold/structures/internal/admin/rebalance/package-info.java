/// The plans and moves that even out a cluster.
package io.leasehold.structures.internal.admin.rebalance;
