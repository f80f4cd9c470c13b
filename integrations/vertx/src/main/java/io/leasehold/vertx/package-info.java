/// A cluster manager for Vert.x 5; see [io.leasehold.vertx.LeaseholdClustering].
@NullMarked
package io.leasehold.vertx;

import org.jspecify.annotations.NullMarked;
