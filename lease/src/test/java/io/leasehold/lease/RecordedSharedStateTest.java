package io.leasehold.lease;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.internal.membership.Registration;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.lease.internal.protocol.WordBits;
import io.leasehold.rdma.EndpointAddress;
import java.time.Duration;
import java.util.HexFormat;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/// Pins registrations, catalogue words and lease words to what the release wrote.
final class RecordedSharedStateTest {
    @Test
    void registrationsKeepTheirKeysAndText() {
        assertThat(Registration.INDEX).isEqualTo("members");
        assertThat(Registration.name(7)).isEqualTo("member/7");
        assertRegistration(new EndpointAddress("soft", "node.example", 7471, 0xabc),
                "leasehold-node-1 7 soft:node.example:7471/0000000000000abc fffffffffffffffe 1048576 500 9");
        assertRegistration(new EndpointAddress("verbs", "192.0.2.1", 7471, 0),
                "leasehold-node-1 7 verbs:192.0.2.1:7471 fffffffffffffffe 1048576 500 9");
    }

    @Test
    void aCatalogueWordKeepsItsBitsAndItsLocalName() {
        Catalogue catalogue = new Catalogue(null, _ -> {
            throw new AssertionError("making a word needs no session");
        }, () -> new UUID(0xfedc_ba98_7654_3210L, 0));
        long word = catalogue.word(515);
        assertThat(HexFormat.of().toHexDigits(word)).isEqualTo("c07fdb97530eca86");
        assertThat(Catalogue.node(word)).isEqualTo(515);
        assertThat(ReservedNames.local("orders", word)).isEqualTo("orders@1fdb97530eca86");
    }

    @Test
    void aLeaseWordKeepsItsBits() {
        assertThat(HexFormat.of().toHexDigits(WordBits.word(1, 2))).isEqualTo("0000000100000002");
    }

    private static void assertRegistration(EndpointAddress address, String text) {
        Registration registration = new Registration(7, address, -2, 1 << 20, Duration.ofMillis(500), 9);
        assertThat(new String(registration.encode(), UTF_8)).isEqualTo(text);
        assertThat(Registration.decode(text.getBytes(UTF_8))).isEqualTo(registration);
    }
}
