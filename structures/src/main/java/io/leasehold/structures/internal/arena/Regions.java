package io.leasehold.structures.internal.arena;

import io.leasehold.lease.Batch;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.Placement;
import io.leasehold.lease.Session;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/// Backs an address space with regions on the nodes in turn, and moves pages to and from them. Not thread-safe.
///
/// A region is leased when it is used, and leased again when that lease has lapsed. An idle region therefore costs no traffic.
final class Regions {
    private static final System.Logger LOG = System.getLogger(Regions.class.getName());
    /// A lease is replaced in the last tenth of its term, since a request that arrives too late costs a queue pair.
    private static final int MARGIN_PARTS = 10;

    /// Pages that are adjacent within one region.
    record Extent(int firstPage, MemorySegment data) {
    }

    private static final class Region {
        final Store.Memory memory;
        Store.@Nullable Grant grant;
        Duration margin = Duration.ZERO;

        Region(Store.Memory memory) {
            this.memory = memory;
        }

        Store.Grant grant() {
            Store.Grant known = grant;
            if (known != null && known.session().isOpen() && known.lease().remaining().compareTo(margin) > 0) {
                return known;
            }
            if (known != null) {
                known.lease().relinquishNow();
            }
            known = memory.acquire();
            margin = Nodes.term(known.session()).dividedBy(MARGIN_PARTS);
            grant = known;
            return known;
        }
    }

    private final Nodes nodes;
    private final Store store;
    private final TreeMap<Integer, Region> regions = new TreeMap<>();

    Regions(Nodes nodes, Store store, List<Checkpoint.Part> existing) {
        this.nodes = nodes;
        this.store = store;
        existing.forEach(part -> regions.put(part.region(), new Region(store.open(part))));
    }

    long bytes() {
        return (long) regions.size() * Pages.REGION_BYTES;
    }

    /// Allocates the regions that the pages lack, all or none.
    void back(int firstPage, int count) {
        List<Integer> added = new ArrayList<>();
        try {
            for (int index = Pages.region(firstPage); index <= Pages.region(firstPage + count - 1); index++) {
                if (!regions.containsKey(index)) {
                    regions.put(index, new Region(nodes.retry(this::createAnywhere)));
                    added.add(index);
                }
            }
        } catch (RuntimeException e) {
            free(added::contains);
            throw e;
        }
    }

    private Store.Memory createAnywhere() {
        LeaseException failure = NodeUnavailableException.of("the cluster has no memory node", null);
        for (int node : nodes.all().nodes(Placement.anywhere())) {
            try {
                return store.create(node);
            } catch (CapacityException | NodeUnavailableException e) {
                // If the live nodes are full, the caller should learn that now, and not wait for a dead one.
                failure = failure instanceof CapacityException ? failure : e;
            }
        }
        throw failure;
    }

    /// Posts a READ of pages of one region, in one attempt. The caller awaits and closes the batch.
    Batch post(int firstPage, int count) {
        Store.Grant grant = grant(firstPage);
        Batch batch = grant.session().batch();
        try {
            batch.read(grant.lease(), offset(firstPage), count * Pages.BYTES);
            batch.post();
            return batch;
        } catch (RuntimeException e) {
            batch.close();
            throw e;
        }
    }

    /// Reads pages of one region. The caller closes the batch.
    Batch read(int firstPage, int count) {
        return nodes.retry(() -> {
            Batch batch = post(firstPage, count);
            try {
                batch.await();
                return batch;
            } catch (RuntimeException e) {
                batch.close();
                throw e;
            }
        });
    }

    /// Writes the extents with one round trip per node.
    @SuppressWarnings("IdentityHashMapUsage") // Nodes returns one object for each session.
    void write(List<Extent> extents) {
        nodes.retry(() -> {
            Map<Session, Batch> batches = new IdentityHashMap<>();
            try {
                for (Extent extent : extents) {
                    Store.Grant grant = grant(extent.firstPage());
                    batches.computeIfAbsent(grant.session(), Session::batch)
                            .write(grant.lease(), offset(extent.firstPage()), extent.data());
                }
                batches.values().forEach(Batch::execute);
                return extents;
            } finally {
                batches.values().forEach(Batch::close);
            }
        });
    }

    private Store.Grant grant(int page) {
        return Objects.requireNonNull(regions.get(Pages.region(page)), "the region of a page in use").grant();
    }

    private static long offset(int page) {
        return Pages.bytes(page % Pages.PER_REGION);
    }

    List<Checkpoint.Part> snapshot(IntPredicate isUsed, BitSet stored) {
        return regions.entrySet().stream().filter(entry -> isUsed.test(entry.getKey())).map(entry -> {
            int first = entry.getKey() * Pages.PER_REGION;
            Store.Memory memory = entry.getValue().memory;
            return new Checkpoint.Part(entry.getKey(), memory.node(), memory.id(), stored.get(first, first + Pages.PER_REGION));
        }).toList();
    }

    /// Gives regions back. What a node does not free now goes with the session, or when the arena is next opened.
    void free(IntPredicate which) {
        for (int index : regions.keySet().stream().filter(which::test).toList()) {
            Region region = Objects.requireNonNull(regions.remove(index));
            try {
                if (region.grant != null) {
                    region.grant.lease().relinquishNow();
                }
                region.memory.free();
            } catch (LeaseException e) {
                LOG.log(System.Logger.Level.DEBUG, "cannot free a region at node " + region.memory.node(), e);
            }
        }
    }

    /// Ends all leases, so that the next opener need not wait for them.
    void relinquish() {
        for (Region region : regions.values()) {
            if (region.grant != null) {
                region.grant.lease().relinquishNow();
            }
        }
    }
}
