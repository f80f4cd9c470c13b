package io.leasehold.rig.disk;

import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;

/// Decides what a power loss leaves of that which was not synced.
public interface Loss {
    /// What a disk writes atomically.
    int SECTOR_BYTES = 512;

    /// Nothing is left.
    Loss TOTAL = new Loss() {
        @Override
        public <T> T names(List<T> versions) {
            return versions.getFirst();
        }

        @Override
        public byte[] contents(byte[] synced, byte[] written) {
            return synced;
        }
    };

    /// Chooses among the versions of a directory, from the synced one to the latest.
    <T> T names(List<T> versions);

    /// What a file holds afterwards.
    byte[] contents(byte[] synced, byte[] written);

    /// Each directory keeps its changes up to some moment of its own. Each file keeps any of its changed sectors, and has the old size,
    /// the new one, or one between them. A new sector that is lost reads as zeroes.
    static Loss partial(RandomGenerator random) {
        return new Loss() {
            @Override
            public <T> T names(List<T> versions) {
                return versions.get(random.nextInt(versions.size()));
            }

            @Override
            public byte[] contents(byte[] synced, byte[] written) {
                int least = Math.min(synced.length, written.length);
                int between = random.nextInt(least, Math.max(synced.length, written.length) + 1) / SECTOR_BYTES * SECTOR_BYTES;
                int[] sizes = {synced.length, written.length, Math.max(least, between)};
                double[] shares = {0, 0.5, 0.95, 1};
                byte[] left = Arrays.copyOf(synced, sizes[random.nextInt(sizes.length)]);
                double kept = shares[random.nextInt(shares.length)];
                int end = Math.min(left.length, written.length);
                for (int at = 0; at < end; at += SECTOR_BYTES) {
                    if (random.nextDouble() < kept) {
                        System.arraycopy(written, at, left, at, Math.min(SECTOR_BYTES, end - at));
                    }
                }
                return left;
            }
        };
    }
}
