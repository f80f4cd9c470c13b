package io.leasehold.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.replication.disk.LimitsFile;
import io.leasehold.replication.disk.LimitsFile.Sizes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PeerLimitsTest {
    private static final long GIBIBYTE = 1 << 30;

    @TempDir
    Path root;
    private long nowNanos;
    private PeerRooms rooms;
    private PeerLimits limits;

    /// The replicas store one gibibyte.
    private void start(long limitBytes) {
        long roomBytes = limitBytes - GIBIBYTE;
        rooms = new PeerRooms(() -> roomBytes, () -> roomBytes, () -> roomBytes, () -> 0, () -> GIBIBYTE, () -> nowNanos);
        limits = new PeerLimits(root, rooms, () -> new Sizes(limitBytes, limitBytes));
    }

    @Test
    void aLimitOutlastsARestartWithOtherSizes_butNotALongSilence() {
        start(10 * GIBIBYTE);
        rooms.note(1, 2 * GIBIBYTE, OptionalLong.of(9 * GIBIBYTE), 0);
        rooms.note(2, 9 * GIBIBYTE, OptionalLong.of(3 * GIBIBYTE), 0);
        limits.store();

        start(20 * GIBIBYTE);
        rooms.noteSilence(1);
        assertThat(rooms.leastBytes(List.of(0, 1))).isEqualTo(2 * GIBIBYTE);
        assertThat(rooms.leastBytes(List.of(0, 2))).isEqualTo(3 * GIBIBYTE);

        nowNanos += PeerRooms.SILENCE_MAX.toNanos();
        rooms.noteSilence(1);
        rooms.note(2, 19 * GIBIBYTE, OptionalLong.of(19 * GIBIBYTE), 0);
        limits.store();
        assertThat(root).isEmptyDirectory();
    }

    @Test
    void aFileThatCannotBeWrittenIsWrittenLater() throws IOException {
        start(10 * GIBIBYTE);
        rooms.note(1, GIBIBYTE, OptionalLong.empty(), 0);
        Path obstacle = Files.createDirectory(root.resolve("limits.new"));
        limits.store();
        Files.delete(obstacle);
        limits.store();
        assertThat(LimitsFile.read(root)).containsOnlyKeys(1);
    }

    @Test
    void theFileHasItsLayout_andAnyDamageMakesItCountAsMissing() throws IOException {
        LimitsFile.write(root, Map.of(2, new Sizes(3, 4)));
        Path file = root.resolve("limits");
        byte[] bytes = Files.readAllBytes(file);
        assertThat(HexFormat.of().formatHex(bytes)).isEqualTo("5f732a780000001901000000010000000200000000000000030000000000000004");
        for (int at = 0; at < bytes.length; at++) {
            Files.write(file, Arrays.copyOf(bytes, at));
            assertThat(LimitsFile.read(root)).isEmpty();
            byte[] flipped = bytes.clone();
            flipped[at] = (byte) ~flipped[at];
            Files.write(file, flipped);
            assertThat(LimitsFile.read(root)).isEmpty();
        }
    }
}
