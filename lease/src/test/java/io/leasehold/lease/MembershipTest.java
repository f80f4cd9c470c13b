package io.leasehold.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.internal.membership.Registration;
import io.leasehold.rdma.Rendezvous;
import io.leasehold.testkit.Await;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class MembershipTest {
    private final AtomicBoolean isDown = new AtomicBoolean();
    private final AtomicInteger requests = new AtomicInteger();

    @Test
    void warnsOnceForEachOutageOfTheRegistry() {
        AtomicInteger warnings = new AtomicInteger();
        Logger logger = Logger.getLogger(Membership.class.getName());
        logger.setFilter(entry -> {
            warnings.addAndGet(entry.getLevel().equals(Level.WARNING) ? 1 : 0);
            return false;
        });
        try (Rendezvous registry = Rendezvous.embedded("outages"); MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(16 << 20));
                Membership _ = node.join(unreliable(registry), Registration.PERIOD_MIN)) {
            for (boolean down : List.of(true, false, true, false)) {
                isDown.set(down);
                requests.set(0);
                Await.until(Duration.ofSeconds(30), "several heartbeats have passed", () -> requests.get() > 10);
            }
            assertThat(warnings).hasValue(2);
        } finally {
            logger.setFilter(null);
        }
    }

    private Rendezvous unreliable(Rendezvous registry) {
        return (Rendezvous) Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {Rendezvous.class}, (_, method, values) -> {
            requests.incrementAndGet();
            if (isDown.get()) {
                throw new IllegalStateException("the registry is down");
            }
            return method.invoke(registry, values);
        });
    }
}
