/// What an operator meets: options, files of settings and policy, signals, readiness, meters and JFR events.
package io.leasehold.lease.internal.settings;
