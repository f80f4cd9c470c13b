package io.leasehold.attack.hostile;

import io.leasehold.lease.Lease;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.LeaseRequest;
import io.leasehold.lease.RemoteAddress;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.rdma.RdmaException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;

/// A process that is an honest client of a node under attack: writes to its memory and reads it again without end, and says how often
/// it has done so whenever it reads a line. It ends at once, with a message, if anything is not as it must be.
final class HonestMain {
    private static final int BYTES = 64;
    private static final int ROUNDS_A_LEASE = 1000;
    private static final Duration TERM = Duration.ofSeconds(10);

    private HonestMain() {
    }

    /// Its argument is the address of the node.
    public static void main(String[] arguments) throws IOException {
        SessionOptions options = SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(Link.TCP));
        AtomicLong done = new AtomicLong();
        Thread.ofPlatform().daemon().start(() -> {
            while (true) {
                try (Session session = Session.connect(arguments[0], options)) {
                    work(session, done);
                } catch (LeaseException | RdmaException e) {
                    // As when this process was not scheduled for long: it begins anew, and that costs it its speed.
                    System.err.println("an honest client begins anew: " + e.getMessage());
                } catch (RuntimeException | Error e) {
                    e.printStackTrace();
                    Runtime.getRuntime().halt(1);
                }
            }
        });
        try (BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            while (input.readLine() != null) {
                System.out.println(done);
            }
        }
    }

    private static void work(Session session, AtomicLong done) {
        RemoteAddress address = session.allocate(BYTES);
        byte[] last = new byte[BYTES];
        while (true) {
            try (Lease lease = session.acquire(LeaseRequest.write(address, BYTES, TERM).autoExtended())) {
                for (int i = 0; i < ROUNDS_A_LEASE; i++) {
                    byte[] found = new byte[BYTES];
                    lease.read(0, java.lang.foreign.MemorySegment.ofArray(found));
                    if (!Arrays.equals(found, last)) {
                        throw new IllegalStateException("memory was changed by somebody else: " + Arrays.toString(found));
                    }
                    Arrays.fill(last, (byte) i);
                    lease.write(0, last);
                    done.incrementAndGet();
                }
            }
        }
    }
}
