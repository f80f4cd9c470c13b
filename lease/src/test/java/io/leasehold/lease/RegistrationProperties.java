package io.leasehold.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.internal.membership.Registration;
import io.leasehold.lease.internal.membership.RegistryView;
import io.leasehold.rdma.EndpointAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.LongRange;

final class RegistrationProperties {
    @Property
    void aRegistrationComesBackAsItWasWritten(@ForAll @IntRange(max = 1023) int number, @ForAll @IntRange(max = 65_535) int port,
            @ForAll long device, @ForAll long epoch, @ForAll @LongRange(min = 0) long memory,
            @ForAll @IntRange(min = 10, max = 60_000) int millis, @ForAll long beat) {
        Registration registration = new Registration(number, new EndpointAddress("soft", "[fe80::1]", port, device), epoch, memory,
                Duration.ofMillis(millis), beat);
        assertThat(Registration.decode(registration.encode())).isEqualTo(registration);
    }

    @Property
    void whatIsNoRegistrationIsPassedOver(@ForAll byte[] garbage, @ForAll String text) {
        assertThat(Registration.decode(garbage)).isNull();
        assertThat(Registration.decode(("leasehold-node-1 " + text).getBytes(StandardCharsets.UTF_8))).isNull();
    }

    @Example
    void theLineIsAsDrawn() {
        Registration registration = new Registration(2, EndpointAddress.parse("soft:10.0.0.1:7471"), 0xabc, 4096,
                Duration.ofMillis(500), 7);
        assertThat(registration.encode()).asString(StandardCharsets.UTF_8)
                .isEqualTo("leasehold-node-1 2 soft:10.0.0.1:7471 abc 4096 500 7");
        assertThat(RegistryView.numbers("3,x,1,1024,,99999".getBytes(StandardCharsets.UTF_8))).containsExactly(1, 3);
    }
}
