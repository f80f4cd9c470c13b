package io.leasehold.benchmarks.subject;

import io.leasehold.benchmarks.workload.Client;
import io.leasehold.benchmarks.workload.Connector;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.structures.AccessPath;
import io.leasehold.structures.Protection;

/// A session with a memory node, by one link.
///
/// @param node the node's address
/// @param maps what the names of its maps end with there: each subject has its own, for the updates of one would outdate what others
///        remember
/// @param cacheEntries places that each map remembers; as many as it has entries, unless the run is about fewer
public record LeaseholdConnector(String node, String maps, Link link, Protection protection, int cacheEntries, AccessPath path)
        implements Connector {
    /// With maps for this link and protection.
    public LeaseholdConnector(String node, Link link, Protection protection, int cacheEntries) {
        this(node, "-" + link + "-" + protection, link, protection, cacheEntries, AccessPath.AUTOMATIC);
    }

    /// The same without calls, for a run that is about leases or cached slot addresses.
    public LeaseholdConnector oneSided() {
        return new LeaseholdConnector(node, maps, link, protection, cacheEntries, AccessPath.ONE_SIDED);
    }

    /// One that fills the same maps in less time, whatever they are to be protected by.
    public LeaseholdConnector loader() {
        return new LeaseholdConnector(node, maps, link, Protection.STRUCTURE, 0, AccessPath.AUTOMATIC);
    }

    @Override
    public Client connect() {
        Session session = Session.connect(node, SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(link)));
        return new SessionClient(session, maps, protection, cacheEntries, path);
    }
}
