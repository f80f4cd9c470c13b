/// What only this project's own tests and benchmarks use. The module does not export it, so a release does not freeze it.
package io.leasehold.testsupport.internal;
