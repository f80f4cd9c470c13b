package io.leasehold.structures.internal.client.arena;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/// Frames in ordinary off-heap memory, for arenas that only accessors use. They work on any platform.
public final class PrivateFrames implements Frames {
    private final Arena arena = Arena.ofShared();
    private final MemorySegment memory;

    public PrivateFrames(int capacity) {
        memory = arena.allocate(Pages.bytes(capacity), Pages.BYTES);
    }

    @Override
    public void install(int firstPage, int[] frames, MemorySegment data, boolean isWritable) {
        for (int i = 0; i < frames.length; i++) {
            MemorySegment.copy(data, Pages.bytes(i), memory, Pages.bytes(frames[i]), Pages.BYTES);
        }
    }

    @Override
    public void setWritable(int firstPage, int count, boolean isWritable) {
    }

    @Override
    public void evict(int firstPage, int count) {
    }

    @Override
    public void read(int frame, long address, MemorySegment into, long at, int lengthBytes) {
        MemorySegment.copy(memory, Pages.bytes(frame) + Pages.offset(address), into, at, lengthBytes);
    }

    @Override
    public void write(int frame, long address, MemorySegment from, long at, int lengthBytes) {
        MemorySegment.copy(from, at, memory, Pages.bytes(frame) + Pages.offset(address), lengthBytes);
    }

    @Override
    public void close() {
        arena.close();
    }
}
