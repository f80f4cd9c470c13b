package io.leasehold.examples.cli;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/// The values that a user may give an `int` option. Its initial value may lie outside, to mean that it was not given.
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.FIELD)
public @interface Between {
    /// The least value.
    int min() default 1;

    /// The greatest value.
    int max();
}
