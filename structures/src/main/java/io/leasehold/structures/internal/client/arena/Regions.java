package io.leasehold.structures.internal.client.arena;

import com.google.common.collect.Lists;
import io.leasehold.lease.LeaseException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.IntPredicate;

/// Backs an address space with regions on the nodes in turn, and moves pages to and from them. Not thread-safe.
final class Regions<M extends Store.Memory> {
    private static final System.Logger LOG = System.getLogger(Regions.class.getName());

    /// Pages that are adjacent within one region.
    record Extent(int firstPage, MemorySegment data) {
    }

    private final ArenaSessions nodes;
    private final Store<M> store;
    private final Transfers<M> transfers;
    private final TreeMap<Integer, M> regions = new TreeMap<>();

    Regions(ArenaSessions nodes, Store<M> store, List<Checkpoint.Part> existing) {
        this.nodes = nodes;
        this.store = store;
        transfers = store.transfers();
        existing.forEach(part -> regions.put(part.region(), store.open(part)));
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
                    regions.put(index, nodes.retry(store::create));
                    added.add(index);
                }
            }
        } catch (RuntimeException e) {
            free(added::contains);
            throw e;
        }
    }

    /// Begins to read pages of one region, in one attempt. The caller awaits and closes the result.
    Transfers.Reading post(int firstPage, int count) {
        return transfers.post(memoryOf(firstPage), firstPage % Pages.PER_REGION, count);
    }

    /// Reads pages of one region. The caller closes the result.
    Transfers.Reading read(int firstPage, int count) {
        return nodes.retry(() -> {
            Transfers.Reading reading = post(firstPage, count);
            try {
                reading.await();
                return reading;
            } catch (RuntimeException e) {
                reading.close();
                throw e;
            }
        });
    }

    void write(List<Extent> extents) {
        nodes.retry(() -> {
            transfers.write(Lists.transform(extents,
                    extent -> new Transfers.Write<>(memoryOf(extent.firstPage), extent.firstPage % Pages.PER_REGION, extent.data)));
            return extents;
        });
    }

    private M memoryOf(int page) {
        return Objects.requireNonNull(regions.get(Pages.region(page)), "the region of a page in use");
    }

    List<Checkpoint.Part> snapshot(IntPredicate isUsed, BitSet stored) {
        return regions.entrySet().stream().filter(entry -> isUsed.test(entry.getKey())).map(entry -> {
            int first = entry.getKey() * Pages.PER_REGION;
            Store.Memory memory = entry.getValue();
            return new Checkpoint.Part(entry.getKey(), memory.node(), memory.id(), stored.get(first, first + Pages.PER_REGION));
        }).toList();
    }

    /// Gives regions back. What a node does not free now goes with the session, or when the arena is next opened.
    void free(IntPredicate which) {
        for (int index : regions.keySet().stream().filter(which::test).toList()) {
            M region = Objects.requireNonNull(regions.remove(index));
            try {
                transfers.relinquish(region);
                region.free();
            } catch (LeaseException e) {
                LOG.log(System.Logger.Level.DEBUG, "cannot free a region at node " + region.node(), e);
            }
        }
    }

    /// Ends all leases, so that the next opener need not wait for them.
    void relinquish() {
        regions.values().forEach(transfers::relinquish);
    }
}
