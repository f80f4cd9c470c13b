/// The measuring loop of all benchmarks: subjects take turns in interleaved rounds, and paired turns give their ratios.
package io.leasehold.testsupport.rounds;
