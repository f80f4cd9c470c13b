package io.leasehold.replication;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class GroupReconcilerTest {
    @ParameterizedTest
    @CsvSource({"10.0.0.1:7471, 5", "[fd00::1]:7471, 5", "localhost:7471, 5", "leasehold-0.leasehold:7471, 35", "10.0.0.1.test:7471, 35"})
    void onlyAMemberWithANameWaitsForDnsCaches(String address, long seconds) {
        assertThat(GroupReconciler.returnAfter(address)).hasSeconds(seconds);
    }
}
