package io.leasehold.examples.memtest;

import io.leasehold.lease.CapacityException;
import io.leasehold.structures.RemoteArena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/// One thread's workload in an arena: it allocates, resizes and frees blocks at random, and checks their contents. Not thread-safe.
final class ArenaExercise {
    private static final int BLOCKS_MAX = 24;
    private static final int SIZE_BITS_MAX = 17;

    /// A block, and the seed of its contents.
    record Filled(long address, int lengthBytes, long seed) {
        byte[] contents() {
            byte[] bytes = new byte[lengthBytes];
            new SplittableRandom(seed).nextBytes(bytes);
            return bytes;
        }
    }

    private final RemoteArena arena;
    private final SplittableRandom random;
    private final List<Filled> blocks = new ArrayList<>();
    private long checked;

    ArenaExercise(RemoteArena arena, long seed) {
        this.arena = arena;
        random = new SplittableRandom(seed);
    }

    /// Takes the steps, frees all blocks, and returns the number of checks.
    ///
    /// @throws IllegalStateException if a byte was wrong
    long run(int steps) {
        for (int i = 0; i < steps; i++) {
            try {
                step();
            } catch (CapacityException _) {
                // Other threads have the memory, and the step has changed nothing.
            }
        }
        while (!blocks.isEmpty()) {
            free(blocks.size() - 1);
        }
        return checked;
    }

    private void step() {
        int length = random.nextInt(1 << random.nextInt(1, SIZE_BITS_MAX + 1));
        if (blocks.isEmpty() || (random.nextBoolean() && blocks.size() < BLOCKS_MAX)) {
            boolean isZeroed = random.nextBoolean();
            long address = isZeroed ? arena.calloc(length, 1) : arena.malloc(length);
            if (isZeroed) {
                check(address, new byte[length]);
            }
            blocks.add(fill(address, length));
            return;
        }
        int index = random.nextInt(blocks.size());
        Filled block = blocks.get(index);
        switch (random.nextInt(3)) {
            case 0 -> free(index);
            case 1 -> check(block);
            default -> {
                long address = arena.realloc(block.address(), length);
                check(address, Arrays.copyOf(block.contents(), Math.min(length, block.lengthBytes())));
                blocks.set(index, fill(address, length));
            }
        }
    }

    private void free(int index) {
        check(blocks.get(index));
        arena.free(blocks.remove(index).address());
    }

    Filled fill(long address, int length) {
        Filled block = new Filled(address, length, random.nextLong());
        arena.write(address, MemorySegment.ofArray(block.contents()));
        return block;
    }

    void check(Filled block) {
        check(block.address(), block.contents());
    }

    private void check(long address, byte[] expected) {
        byte[] found = new byte[expected.length];
        arena.read(address, MemorySegment.ofArray(found));
        int at = Arrays.mismatch(found, expected);
        if (at >= 0) {
            throw new IllegalStateException("byte " + at + " of the arena's block at " + address + " is " + found[at] + ", not "
                    + expected[at]);
        }
        checked++;
    }
}
