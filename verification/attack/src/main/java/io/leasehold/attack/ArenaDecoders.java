package io.leasehold.attack;

import static io.leasehold.attack.Decoder.promise;

import com.google.common.hash.Hashing;
import io.leasehold.structures.internal.client.arena.Checkpoint;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/// What the opener of a named arena reads of an earlier one.
final class ArenaDecoders {
    private ArenaDecoders() {
    }

    static List<Decoder> all() {
        BitSet bits = BitSet.valueOf(new byte[] {6});
        byte[] seed = new Checkpoint(4096, List.of(new Checkpoint.Part(0, 1, 7, bits)),
                List.of(new Checkpoint.Blocks(1, 8, 48, bits), new Checkpoint.Blocks(9, 3, 0, new BitSet()))).encode();
        byte[] body = Arrays.copyOf(seed, seed.length - Integer.BYTES);
        return List.of(new Decoder("arena checkpoint", ArenaDecoders::checkpoint, List.of(body)));
    }

    /// The input gets a correct checksum, or the fuzzer would reach nothing behind it.
    private static void checkpoint(byte[] body) {
        byte[] bytes = ByteBuffer.allocate(body.length + Integer.BYTES).put(body).putInt(Hashing.crc32c().hashBytes(body).asInt()).array();
        Checkpoint checkpoint;
        try {
            checkpoint = Checkpoint.decode(bytes);
        } catch (IllegalArgumentException e) {
            return;
        }
        promise(Checkpoint.decode(checkpoint.encode()).equals(checkpoint), "a checkpoint comes back as it was");
    }
}
