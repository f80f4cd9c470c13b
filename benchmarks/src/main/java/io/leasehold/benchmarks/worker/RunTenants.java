package io.leasehold.benchmarks.worker;

import io.leasehold.benchmarks.report.Measured;
import io.leasehold.benchmarks.subject.SessionClient;
import io.leasehold.benchmarks.workload.TenantTable;
import java.util.SplittableRandom;

/// Runs the tenants of a [TenantTable], on one thread, for some time.
public record RunTenants(boolean isProtected, boolean writes, long nanos) implements Task<Measured> {
    @Override
    public Measured perform(Workbench workbench) throws Exception {
        TenantTable table = workbench.keep("tenants " + writes,
                () -> new TenantTable(workbench.client(SessionClient.class).session(), isProtected, writes, new SplittableRandom(1)));
        return Measured.repeat(table, TenantTable.OPERATIONS, nanos);
    }
}
