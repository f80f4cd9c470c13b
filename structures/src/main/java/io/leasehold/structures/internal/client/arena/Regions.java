package io.leasehold.structures.internal.client.arena;

import com.google.common.collect.Lists;
import io.leasehold.lease.LeaseException;
import io.leasehold.structures.internal.client.async.Overlap;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.IntPredicate;

/// Backs an address space with regions on the nodes in turn, and moves pages to and from them. Not thread-safe.
///
/// It never writes to a region that is [sealed][#seal], but goes on with a copy.
final class Regions<M extends Store.Memory> {
    private static final System.Logger LOG = System.getLogger(Regions.class.getName());

    /// Pages that are adjacent within one region.
    record Extent(int firstPage, MemorySegment data) {
    }

    private final ArenaSessions nodes;
    private final Store<M> store;
    private final Transfers<M> transfers;
    private final TreeMap<Integer, M> regions = new TreeMap<>();
    private final BitSet stored;
    private final BitSet sealed = new BitSet();
    /// The sealed regions that copies have replaced.
    private final List<M> originals = new ArrayList<>();

    /// @param stored the pages whose contents the nodes have, which the caller keeps up to date
    Regions(ArenaSessions nodes, Store<M> store, List<Checkpoint.Part> existing, BitSet stored) {
        this.stored = stored;
        this.nodes = nodes;
        this.store = store;
        transfers = store.transfers();
        Overlap.map(existing, part -> Map.entry(part.region(), store.open(part)))
                .forEach(found -> regions.put(found.getKey(), found.getValue()));
    }

    long bytes() {
        return ((long) regions.size() + originals.size()) * Pages.REGION_BYTES;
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

    /// Keeps the present regions as they are, for a checkpoint that may lead to them.
    void seal() {
        regions.keySet().forEach(sealed::set);
    }

    void write(List<Extent> extents) {
        for (Extent extent : extents) {
            if (sealed.get(Pages.region(extent.firstPage))) {
                replaceByCopy(Pages.region(extent.firstPage));
            }
        }
        nodes.retry(() -> {
            transfers.write(Lists.transform(extents,
                    extent -> new Transfers.Write<>(memoryOf(extent.firstPage), extent.firstPage % Pages.PER_REGION, extent.data)));
            return extents;
        });
    }

    private void replaceByCopy(int index) {
        int start = index * Pages.PER_REGION;
        BitSet pages = stored.get(start, start + Pages.PER_REGION);
        M copy = nodes.retry(store::create);
        try {
            int page = pages.nextSetBit(0);
            while (page >= 0) {
                int count = Math.min(pages.nextClearBit(page) - page, Pages.PER_TRANSFER);
                try (Transfers.Reading reading = read(start + page, count)) {
                    List<Transfers.Write<M>> writes = List.of(new Transfers.Write<>(copy, page, reading.data()));
                    nodes.retry(() -> {
                        transfers.write(writes);
                        return writes;
                    });
                }
                page = pages.nextSetBit(page + count);
            }
        } catch (RuntimeException e) {
            giveBack(copy);
            throw e;
        }
        originals.add(memoryOf(start));
        regions.put(index, copy);
        sealed.clear(index);
    }

    private M memoryOf(int page) {
        return Objects.requireNonNull(regions.get(Pages.region(page)), "the region of a page in use");
    }

    List<Checkpoint.Part> snapshot(IntPredicate isUsed) {
        return regions.entrySet().stream().filter(entry -> isUsed.test(entry.getKey())).map(entry -> {
            int first = entry.getKey() * Pages.PER_REGION;
            Store.Memory memory = entry.getValue();
            return new Checkpoint.Part(entry.getKey(), memory.node(), memory.id(), stored.get(first, first + Pages.PER_REGION));
        }).toList();
    }

    /// Gives regions back. What a node does not free now goes with the session, or when the arena is next opened.
    void free(IntPredicate which) {
        for (int index : regions.keySet().stream().filter(which::test).toList()) {
            sealed.clear(index);
            giveBack(Objects.requireNonNull(regions.remove(index)));
        }
    }

    /// Gives back the regions that copies have replaced, once no checkpoint leads to them.
    void freeOriginals() {
        originals.forEach(this::giveBack);
        originals.clear();
    }

    private void giveBack(M region) {
        try {
            transfers.relinquish(region);
            region.free();
        } catch (LeaseException e) {
            LOG.log(System.Logger.Level.DEBUG, "cannot free a region at node " + region.node(), e);
        }
    }

    /// Ends all leases, so that the next opener need not wait for them.
    void relinquish() {
        regions.values().forEach(transfers::relinquish);
        originals.forEach(transfers::relinquish);
    }
}
