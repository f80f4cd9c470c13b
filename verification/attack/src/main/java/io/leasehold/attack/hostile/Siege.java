package io.leasehold.attack.hostile;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.Link;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.rdma.RdmaException;
import io.leasehold.rdma.internal.stream.SoftwareDevice;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/// A node under attack, and what has come of it so far. Thread-safe.
final class Siege implements AutoCloseable {
    private static final int BREACHES_MAX = 20;

    private final EndpointAddress node;
    private final Timeouts timeouts;
    private final RdmaDevice device = RdmaDevice.open(DeviceOptions.soft().withLinks(Link.TCP));
    private final Map<Attack, AtomicLong> tries = new EnumMap<>(Attack.class);
    private final List<String> breaches = Collections.synchronizedList(new ArrayList<>());
    private final AtomicLong letIn = new AtomicLong();
    private final AtomicLong turnedAway = new AtomicLong();

    Siege(EndpointAddress node, Timeouts timeouts) {
        this.node = node;
        this.timeouts = timeouts;
        for (Attack attack : Attack.values()) {
            tries.put(attack, new AtomicLong());
        }
    }

    EndpointAddress node() {
        return node;
    }

    Timeouts timeouts() {
        return timeouts;
    }

    /// Another hostile client with a session.
    Intruder intruder() {
        return new Intruder(device, node, timeouts);
    }

    /// Connects a stream, or throws [RdmaException] if the node refuses it.
    RawStream stream(byte[] privateData) {
        return new RawStream(((SoftwareDevice) device).connectStream(node, privateData, timeouts.response()), timeouts.response());
    }

    /// An honest client comes, now.
    void newcomer() {
        SessionOptions options = SessionOptions.defaults().withTimeouts(timeouts.newcomer(), timeouts.newcomer());
        try (Session session = Session.connect(device, node, options)) {
            session.allocate(64);
        } catch (RdmaException | LeaseException e) {
            turnedAway.incrementAndGet();
            note("an honest newcomer was turned away: " + e.getMessage());
        }
    }

    /// Notes an attempt.
    ///
    /// @param succeeded whether it did what it must not
    void tried(Attack attack, boolean succeeded, Supplier<String> what) {
        tries.get(attack).incrementAndGet();
        if (succeeded) {
            letIn.incrementAndGet();
            note(attack.title() + ": " + what.get());
        }
    }

    /// Notes that an attack came to an end that it did not expect.
    void failed(Attack attack, Exception failure) {
        note(attack.title() + " could not go on: " + failure);
    }

    private void note(String breach) {
        if (breaches.size() < BREACHES_MAX && !breaches.contains(breach)) {
            breaches.add(breach);
        }
    }

    /// How often somebody did what must not be possible.
    long letIn() {
        return letIn.get();
    }

    /// How many honest clients could not connect.
    long turnedAway() {
        return turnedAway.get();
    }

    long tries(Attack attack) {
        return tries.get(attack).get();
    }

    /// All that was not as it must be, as far as there is room to say it.
    List<String> breaches() {
        synchronized (breaches) {
            return List.copyOf(breaches);
        }
    }

    @Override
    public void close() {
        device.close();
    }
}
