/// A cluster manager for Vert.x 5; see [io.leasehold.vertx.LeaseholdClusterManager].
@NullMarked
package io.leasehold.vertx;

import org.jspecify.annotations.NullMarked;
