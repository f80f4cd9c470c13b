package io.leasehold.benchmarks.workload;

import io.leasehold.structures.Codec;
import io.leasehold.structures.ObjectType;
import java.io.DataInput;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.stream.LongStream;

/// The object type of `bench objects`. Each chain is a hash of the steps that it has had, so a lost, doubled or misplaced one shows.
public final class HashChains implements ObjectType<long[], HashChains.Step, Long> {
    public static final int CHAINS = 64;
    /// The query for a hash of all chains.
    public static final Step DIGEST = new Step(-1, 0, 0, false);

    /// Hashes `value` into a chain so many times.
    ///
    /// @param conflicts whether it is declared to commute with no other step
    public record Step(int chain, long value, int hashes, boolean conflicts) {
    }

    /// For the service loader.
    public HashChains() {
    }

    @Override
    public String name() {
        return "hash-chains/1";
    }

    @Override
    public Codec<Step> operations() {
        return Codec.ofRecord(Step.class);
    }

    @Override
    public Codec<Long> results() {
        return Codec.LONG;
    }

    @Override
    public long[] create() {
        return new long[CHAINS];
    }

    @Override
    public Long apply(long[] state, Step step) {
        if (isQuery(step)) {
            return LongStream.of(state).reduce(0, HashChains::mix);
        }
        long hash = state[step.chain];
        for (int i = 0; i < step.hashes; i++) {
            hash = mix(hash, step.value);
        }
        state[step.chain] = hash;
        return hash;
    }

    private static long mix(long hash, long value) {
        return Long.rotateLeft((hash + value) * 0x9e37_79b9_7f4a_7c15L, 29);
    }

    @Override
    public boolean isQuery(Step step) {
        return step.chain < 0;
    }

    @Override
    public boolean commute(Step first, Step second) {
        return first.chain != second.chain && !first.conflicts && !second.conflicts;
    }

    @Override
    public long sizeBytes(long[] state) {
        return (long) Long.BYTES * CHAINS;
    }

    @Override
    public Snapshot snapshot(long[] state) {
        ByteBuffer copy = ByteBuffer.allocate(Long.BYTES * CHAINS);
        copy.asLongBuffer().put(state);
        return out -> out.write(copy.array());
    }

    @Override
    public long[] restore(DataInput in) throws IOException {
        byte[] bytes = new byte[Long.BYTES * CHAINS];
        in.readFully(bytes);
        long[] state = create();
        ByteBuffer.wrap(bytes).asLongBuffer().get(state);
        return state;
    }
}
