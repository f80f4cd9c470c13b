/// Clusters in one thread and in virtual time: what happens follows from a seed. `docs/design/VERIFICATION.md` says how it works.
package io.leasehold.testkit.simulation;
