package io.leasehold.rdma.internal;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Resolves the hosts that devices dial, and bypasses the JVM's address cache after a connection has failed. Thread-safe.
///
/// The settings of that cache belong to the application, and no call evicts an entry. But its keys are case-sensitive, while host names
/// are not. So another spelling of a name makes a fresh query, through whichever resolver the application has chosen.
/// [HostsFile] covers the exceptions.
public final class HostResolver {
    /// There is one, as there is one cache.
    public static final HostResolver OF_PROCESS = new HostResolver(NicClock::nanos);

    private static final long QUERY_PERIOD_NANOS = Duration.ofSeconds(1).toNanos();
    /// A spelling must not come round again within the JVM's default lifetime of an entry.
    private static final long CYCLE_NANOS_MIN = Duration.ofSeconds(32).toNanos();
    /// A connection that succeeds does not end the queries, since another node may have inherited the old address.
    private static final long SUSPICION_NANOS = Duration.ofMinutes(1).toNanos();
    /// This bounds what a name adds to a cache that never expires.
    private static final int VARIED_LETTERS_MAX = 10;
    private static final int SUSPECTS_MAX = 1024;

    private final LongSupplier clock;
    private final SequencedMap<String, Suspect> suspects = new LinkedHashMap<>(16, 0.75f, true);

    /// Connects a socket. The address is unresolved if the host is unknown.
    public interface Dial {
        void to(InetSocketAddress address) throws IOException;
    }

    /// A name at which a connection has failed.
    private static final class Suspect {
        private final String host;
        private final int spellings;
        /// Bit n flips the case of the nth letter.
        private int flips = 1;
        private long spelledNanos;
        private volatile long failedNanos;
        private volatile @Nullable InetAddress reached;

        Suspect(String host, long nowNanos) {
            this.host = host;
            spellings = 1 << (int) host.chars().filter(HostResolver::isLetter).limit(VARIED_LETTERS_MAX).count();
            spelledNanos = nowNanos;
        }

        synchronized String spelling(long nowNanos) {
            if (spelledNanos - failedNanos < SUSPICION_NANOS
                    && nowNanos - spelledNanos >= Math.max(QUERY_PERIOD_NANOS, CYCLE_NANOS_MIN / spellings)) {
                flips = (flips + 1) % spellings;
                spelledNanos = nowNanos;
            }
            char[] name = host.toCharArray();
            for (int at = 0, left = flips; left != 0; at++) {
                if (isLetter(name[at])) {
                    name[at] = (left & 1) == 0 ? name[at] : (char) (name[at] ^ ('a' - 'A'));
                    left >>= 1;
                }
            }
            return new String(name);
        }
    }

    HostResolver(LongSupplier clock) {
        this.clock = clock;
    }

    /// Makes one attempt. If that fails, later ones resolve `host` anew.
    public void connect(String host, int port, Dial dial) throws IOException {
        Suspect suspect = find(host);
        InetSocketAddress address = suspect == null ? new InetSocketAddress(host, port) : resolve(suspect, port);
        try {
            dial.to(address);
        } catch (IOException | RuntimeException e) {
            if (!host.contains(":") && host.chars().anyMatch(HostResolver::isLetter)) {
                noteFailure(host);
            }
            throw e;
        }
        if (suspect != null) {
            suspect.reached = address.getAddress();
        }
    }

    private InetSocketAddress resolve(Suspect suspect, int port) {
        try {
            List<InetAddress> listed = HostsFile.lookUp(suspect.host);
            List<InetAddress> all = !listed.isEmpty() ? listed : List.of(InetAddress.getAllByName(suspect.spelling(clock.getAsLong())));
            // The connections of a session must reach one node, also if the DNS rotates several.
            InetAddress reached = suspect.reached;
            return new InetSocketAddress(reached != null && all.contains(reached) ? reached : all.getFirst(), port);
        } catch (IOException _) {
            // The DNS may be down, and the cached address still right.
            return new InetSocketAddress(suspect.host, port);
        }
    }

    private synchronized @Nullable Suspect find(String host) {
        return suspects.get(host);
    }

    private synchronized void noteFailure(String host) {
        long nowNanos = clock.getAsLong();
        Suspect suspect = suspects.computeIfAbsent(host, _ -> new Suspect(host, nowNanos));
        suspect.failedNanos = nowNanos;
        suspect.reached = null;
        if (suspects.size() > SUSPECTS_MAX) {
            suspects.pollFirstEntry();
        }
    }

    private static boolean isLetter(int character) {
        return (character >= 'a' && character <= 'z') || (character >= 'A' && character <= 'Z');
    }
}
