package io.leasehold.benchmarks.worker;

import io.leasehold.benchmarks.LeaseWork;
import io.leasehold.benchmarks.report.Measured;
import io.leasehold.benchmarks.subject.SessionClient;

/// Does some work with leases, on one thread, for some time.
public record RunLeases(LeaseWork work, long nanos) implements Task<Measured> {
    @Override
    public Measured perform(Workbench workbench) throws Exception {
        LeaseWork.Step step = workbench.keep("lease work " + work, () -> work.on(workbench.client(SessionClient.class).session()));
        return Measured.repeat(step::run, work.count(), nanos);
    }
}
