package io.leasehold.rdma;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class EndpointAddressTest {
    @ParameterizedTest
    @CsvSource({"db1:7471, soft, db1, 0", "' 10.0.0.1:7471 ', soft, 10.0.0.1, 0", "[::1]:7471, soft, [::1], 0",
        "db1:7471/ff, soft, db1, 255", "VERBS:db1:7471, verbs, db1, 0", "soft:::1:7471, soft, ::1, 0",
        "verbs:[fe80::1%eth0]:7471, verbs, [fe80::1%eth0], 0", "Custom:db_1:7471/a, Custom, db_1, 10"})
    void readsAnAddressWithOrWithoutProvider(String text, String provider, String host, long device) {
        EndpointAddress address = EndpointAddress.parse(text);
        assertThat(address).isEqualTo(new EndpointAddress(provider, host, 7471, device));
        assertThat(EndpointAddress.parse(address.toString())).isEqualTo(address);
    }

    @ParameterizedTest
    @CsvSource({"db1, no port", "soft:db1, no port", "soft:7471, no host", ":7471, no host", "db1:70000, no port",
        "fe80::1:7471, brackets", "::1, brackets", "'db1:7471,db2:7471', several", "tcp://db1:7471, device id"})
    void namesWhatIsWrong(String text, String cause) {
        assertThatThrownBy(() -> EndpointAddress.parse(text)).isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll(text, cause);
    }

    @Test
    void theDefaultProviderAppliesOnlyIfTheTextNamesNone() {
        assertThat(EndpointAddress.parse("db1:7471", "verbs")).hasToString("verbs:db1:7471");
        assertThat(EndpointAddress.parse("soft:db1:7471", "verbs")).hasToString("soft:db1:7471");
    }
}
