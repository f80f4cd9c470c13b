package io.leasehold.rdma;

import io.leasehold.testsupport.Memcached;
import io.leasehold.testsupport.Tier;
import java.time.Duration;
import java.util.function.Function;

/// Connects the tests of the rendezvous to their servers.
final class RendezvousFixtures {
    /// A timeout that a test waits out.
    static final Duration EXPIRING = Duration.ofMillis(Tier.of(300, 2000));

    private static final Duration TIMEOUT_MAX = Duration.ofSeconds(10);

    private RendezvousFixtures() {
    }

    static MemcachedConf conf(Memcached server) {
        return new MemcachedConf(server.host(), server.port());
    }

    /// Connects with a short timeout and publishes a value, for a test that then kills the server. The same timeout limits this set-up,
    /// so it doubles until the machine is fast enough for it.
    static Rendezvous publisherOf(String name, byte[] value, Function<Duration, Rendezvous> connect) {
        for (Duration timeout = EXPIRING;; timeout = timeout.multipliedBy(2)) {
            Rendezvous publisher = null;
            try {
                publisher = connect.apply(timeout);
                publisher.publish(name, value);
                return publisher;
            } catch (RendezvousException e) {
                if (publisher != null) {
                    publisher.close();
                }
                if (timeout.compareTo(TIMEOUT_MAX) > 0) {
                    throw e;
                }
            }
        }
    }
}
