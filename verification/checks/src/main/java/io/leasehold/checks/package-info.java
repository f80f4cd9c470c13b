/// Static analysis of new code, and compatibility with the release. The module consists of tests.
// Without a main source Maven creates no target/classes, and javac warns about that entry of the test class path.
package io.leasehold.checks;
