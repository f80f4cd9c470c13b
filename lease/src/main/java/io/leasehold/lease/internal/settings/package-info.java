/// What an operator meets: options, files of settings and policy, signals, readiness and meters.
package io.leasehold.lease.internal.settings;
