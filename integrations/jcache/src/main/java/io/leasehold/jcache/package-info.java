/// A JCache (JSR-107) provider on [io.leasehold.structures.RemoteCache].
@NullMarked
package io.leasehold.jcache;

import org.jspecify.annotations.NullMarked;
