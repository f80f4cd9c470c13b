package io.leasehold.replication.provenance;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.Session;
import io.leasehold.replication.disk.DataDirectory;
import io.leasehold.structures.internal.client.cluster.Peers;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.LongSupplier;

/// Finds out who responds at an address, by a session of its own. Thread-safe.
public final class AddressProbe implements Function<String, Relocation.Occupant> {
    private final Session own;
    private final DataDirectory data;
    private final Function<String, Session> connect;
    private final Duration timeout;
    private final LongSupplier clock;

    /// @param own a session with this node
    public AddressProbe(Session own, DataDirectory data, Function<String, Session> connect, Duration timeout, LongSupplier clock) {
        this.own = own;
        this.data = data;
        this.connect = connect;
        this.timeout = timeout;
        this.clock = clock;
    }

    @Override
    public Relocation.Occupant apply(String address) {
        try (Session other = connect.apply(address)) {
            if (other.epoch() == own.epoch()) {
                return Relocation.Occupant.THIS_NODE;
            }
            boolean isOriginal = other.nodes().equals(own.nodes()) && other.isDurable()
                    && new Peers(new Peers.Seeds(_ -> other, own::nodes, _ -> other), clock).describe(data.identity().node(), timeout)
                            .filter(said -> said.cluster() == data.identity().cluster()).isPresent();
            return isOriginal ? Relocation.Occupant.ORIGINAL : Relocation.Occupant.NEITHER;
        } catch (LeaseException | IllegalArgumentException _) {
            return Relocation.Occupant.NEITHER;
        }
    }
}
