package io.leasehold.rdma.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.net.ConnectException;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class HostResolverTest {
    @Test
    void aHostThatIsDownCostsOneQueryASecond_andOneThatIsUpNone() throws IOException {
        AtomicLong nanos = new AtomicLong();
        HostResolver resolver = new HostResolver(nanos::get);
        Set<String> queried = new HashSet<>();
        for (int tenth = 0; tenth < 50; tenth++) {
            nanos.addAndGet(100_000_000);
            resolver.connect("localhost", 1, address -> queried.add(address.getHostString()));
        }
        assertThat(queried).containsExactly("localhost");

        for (int tenth = 0; tenth < 50; tenth++) {
            nanos.addAndGet(100_000_000);
            assertThatIOException().isThrownBy(() -> resolver.connect("localhost", 1, address -> {
                queried.add(address.getHostString());
                throw new ConnectException();
            }));
        }
        assertThat(queried).hasSize(1 + 5).allMatch("localhost"::equalsIgnoreCase);
    }
}
