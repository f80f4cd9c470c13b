/// Runs the code of object types, which users supply, so that its failures stay with one object.
@NullMarked
package io.leasehold.replication.objects;

import org.jspecify.annotations.NullMarked;
