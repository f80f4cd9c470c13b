/// The test runner behind `bin/test`.
@NullMarked
package io.leasehold.runner;

import org.jspecify.annotations.NullMarked;
