/// A second-level cache for Hibernate that all processes of an application share.
@NullMarked
package io.leasehold.hibernate;

import org.jspecify.annotations.NullMarked;
