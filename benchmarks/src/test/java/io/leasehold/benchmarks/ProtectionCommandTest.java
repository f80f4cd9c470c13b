package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testsupport.Tier;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ProtectionCommandTest {
    @Test
    @Tag("long")
    void allSubjectsAreMeasured(@TempDir Path directory) throws Exception {
        assertThat(Bench.commandLine().execute("protection", "--turn", Tier.of("10", "40"), "--rounds", "1", "--warm-up", "0",
                "--entries", Tier.of("200", "1000"), "--values", "64", "--mixes", "A,D", "--distributions", "UNIFORM", "--modes", "WINDOW",
                "--out", directory.toString())).isZero();
        String written = Files.readString(directory.resolve("protection.csv"));
        for (String subject : new String[] {"none", "structure", "block", "structure on regions", "block on regions", "rpc"}) {
            assertThat(written).contains("map/64 in flight/A/uniform/64 B," + subject + ",ops/s,1,")
                    .contains("map/64 in flight/D/latest/64 B," + subject + ",ops/s,1,");
        }
        assertThat(written).contains("tenants/32 in flight/reads,none,ops/s,1,", "tenants/32 in flight/half updates,on windows,ops/s,1,");
        for (String subject : new String[] {"lease", "lease on a region", "bare registration"}) {
            assertThat(written).contains("lease/control/grant + relinquish," + subject + ",ops/s,1,")
                    .contains("lease/control/grant + relinquish, batches of 64," + subject + ",ops/s,1,");
        }
        for (String subject : new String[] {"none", "on windows", "on windows one by one", "on regions", "by calls"}) {
            assertThat(written).contains("application/serverless/thumbnail," + subject + ",ops/s,1,")
                    .contains("application/serverless/payroll," + subject + ",ops/s,1,")
                    .contains("application/serverless/queries," + subject + ",ops/s,1,");
        }
        assertThat(written).contains("lease/transfer/READ,bare ring,ops/s,1,").contains("lease/control/extend,lease on a region,");
    }
}
