/// Scenarios for whole clusters in virtual time; `bin/leasehold simulate` runs them.
package io.leasehold.simulation;
