package io.leasehold.tools.types;

import io.leasehold.structures.Leasehold;
import java.util.Map;
import java.util.function.Consumer;

/// The bytes of named or replicated memory.
final class MemoryContents implements Contents {
    @Override
    public String type() {
        return "memory";
    }

    @Override
    public int codecs() {
        return 0;
    }

    @Override
    public Map<String, Long> size(Leasehold client, Item.Structure structure) {
        return Map.of();
    }

    @Override
    public void dump(Job job, Item.Structure structure, Consumer<Item> out) {
        MemoryPieces memory = new MemoryPieces(job.client(), structure, structure.replicas(), false);
        for (long offset = 0; offset < structure.capacity(); offset += MemoryPieces.BYTES) {
            out.accept(new Item.Bytes(memory.read(offset, (int) Math.min(MemoryPieces.BYTES, structure.capacity() - offset))));
        }
    }

    @Override
    public Target restore(Job job, Item.Structure structure, int replicas) {
        return new MemoryPieces(job.client(), structure, replicas, true).target();
    }

    @Override
    public boolean allowsCapacity(long capacity) {
        return capacity >= 1;
    }

    @Override
    public boolean allowsPiece(int length, long total, long capacity) {
        return total <= capacity;
    }
}
