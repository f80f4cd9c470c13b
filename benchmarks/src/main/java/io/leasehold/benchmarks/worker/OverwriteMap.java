package io.leasehold.benchmarks.worker;

import io.leasehold.benchmarks.subject.SessionClient;
import io.leasehold.benchmarks.workload.Records;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.Session;
import io.leasehold.structures.Codec;
import io.leasehold.structures.RemoteHashMap;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/// Fills a map with default options up to `liveBytes` of keys and values, and overwrites random entries with values of 256 B to 16 KiB
/// until it has written `overwriteBytes` or the node is full.
public record OverwriteMap(long liveBytes, long overwriteBytes) implements Task<OverwriteMap.Result> {
    private static final int VALUE_BYTES_MIN = 256;
    private static final int VALUE_BYTES_MAX = 16 << 10;

    /// How far the task got.
    ///
    /// @param liveBytes the keys and values in the map at the end
    /// @param wasFull whether a [CapacityException] ended it
    public record Result(long liveBytes, long overwrittenBytes, boolean wasFull) implements Serializable {
    }

    @Override
    public Result perform(Workbench workbench) {
        Session session = workbench.client(SessionClient.class).session();
        try (RemoteHashMap<byte[], byte[]> map = RemoteHashMap.open(session, "overwritten", Codec.BYTES, Codec.BYTES)) {
            Contents contents = new Contents(map);
            long overwritten = 0;
            boolean wasFull = false;
            try {
                contents.resizeTo(liveBytes);
                while (overwritten < overwriteBytes) {
                    overwritten += contents.overwriteAny();
                    contents.resizeTo(liveBytes);
                }
            } catch (CapacityException _) {
                wasFull = true;
            }
            contents.check();
            return new Result(contents.liveBytes, overwritten, wasFull);
        }
    }

    /// The map, and the length of each entry's value.
    private static final class Contents {
        private final RemoteHashMap<byte[], byte[]> map;
        private final List<Integer> lengths = new ArrayList<>();
        private final Random random = new Random(1);
        private long liveBytes;

        Contents(RemoteHashMap<byte[], byte[]> map) {
            this.map = map;
        }

        /// Adds or removes entries, because overwrites of random lengths would let the live data drift away from the target.
        void resizeTo(long targetBytes) {
            while (liveBytes < targetBytes) {
                lengths.add(write(lengths.size()));
                liveBytes += Records.KEY_BYTES + lengths.getLast();
            }
            while (liveBytes - Records.KEY_BYTES - lengths.getLast() >= targetBytes) {
                map.delete(Records.key(lengths.size() - 1));
                liveBytes -= Records.KEY_BYTES + lengths.removeLast();
            }
        }

        int overwriteAny() {
            int entry = random.nextInt(lengths.size());
            int length = write(entry);
            liveBytes += length - lengths.set(entry, length);
            return length;
        }

        private int write(int entry) {
            int length = random.nextInt(VALUE_BYTES_MIN, VALUE_BYTES_MAX + 1);
            map.set(Records.key(entry), new Records(length).value(entry));
            return length;
        }

        void check() {
            for (int entry = 0; entry < lengths.size(); entry++) {
                new Records(lengths.get(entry)).check(entry, map.get(Records.key(entry)));
            }
        }
    }
}
