package io.leasehold.benchmarks.worker;

import io.leasehold.benchmarks.subject.SessionClient;
import io.leasehold.benchmarks.workload.Records;
import io.leasehold.lease.Session;
import io.leasehold.structures.Codec;
import io.leasehold.structures.RemoteHashMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/// Inserts entries into a map with default options, reads them all back, and returns by how many bytes the node's used memory has grown.
/// It fails if an entry is missing.
public record GrowMap(long entries, int valueBytes) implements Task<Long> {
    private static final int BATCH = 1024;

    @Override
    @SuppressWarnings("UndefinedEquals") // Each key is a new array, and putAll only iterates.
    public Long perform(Workbench workbench) {
        Session session = workbench.client(SessionClient.class).session();
        Records records = new Records(valueBytes);
        long freeBefore = session.usage().getFirst().freeBytes();
        try (RemoteHashMap<byte[], byte[]> map = RemoteHashMap.open(session, "grown", Codec.BYTES, Codec.BYTES)) {
            for (long first = 0; first < entries; first += BATCH) {
                map.putAll(LongStream.range(first, Math.min(entries, first + BATCH)).boxed()
                        .collect(Collectors.toMap(Records::key, records::value)));
            }
            for (long entry = 0; entry < entries; entry++) {
                records.check(entry, map.get(Records.key(entry)));
            }
            // The handle is still open, so what it holds in reserve counts.
            return freeBefore - session.usage().getFirst().freeBytes();
        }
    }
}
