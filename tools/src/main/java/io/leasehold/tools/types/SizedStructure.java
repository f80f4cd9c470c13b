package io.leasehold.tools.types;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.LeaseException;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.StructureInfo;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;

/// A structure of a list, with its [size][Types#sizeOf] if it has told that.
public record SizedStructure(StructureInfo info, Map<String, Long> size) {
    private static final int THREADS = 4;
    /// A structure whose node is down would hold up the list for its whole timeout.
    private static final Duration SILENCE = Duration.ofSeconds(3);

    /// Asks several structures at a time, and gives up on the rest when none has responded for a while.
    public static List<SizedStructure> of(Leasehold client, List<StructureInfo> all) {
        Map<StructureInfo, Map<String, Long>> sizes = new ConcurrentHashMap<>();
        Queue<StructureInfo> left = new ConcurrentLinkedQueue<>(all);
        Semaphore done = new Semaphore(0);
        for (int i = 0; i < THREADS; i++) {
            Thread.ofPlatform().daemon().name("leasehold-sizes").start(() -> {
                for (StructureInfo info = left.poll(); info != null; info = left.poll()) {
                    sizes.put(info, ask(client, info));
                    done.release();
                }
            });
        }
        int awaited = all.size();
        while (awaited > 0 && Uninterruptibles.tryAcquireUninterruptibly(done, SILENCE)) {
            awaited--;
        }
        left.clear();
        return all.stream().map(info -> new SizedStructure(info, sizes.getOrDefault(info, Map.of()))).toList();
    }

    private static Map<String, Long> ask(Leasehold client, StructureInfo info) {
        try {
            return Types.sizeOf(client, info);
        } catch (LeaseException | IllegalArgumentException | IllegalStateException _) {
            // The command `info` tells why.
            return Map.of();
        }
    }

    /// The number of entries, elements, jobs or edges.
    public Optional<Long> entries() {
        return Optional.ofNullable(size.get("size"));
    }
}
