package io.leasehold.replication.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.ratis.io.MD5Hash;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SnapshotFileTest {
    private final Random random = new Random(1);
    private Path file;

    @BeforeEach
    void name(@TempDir Path root) {
        file = root.resolve("snapshot");
    }

    private byte[] record(int length) {
        byte[] record = new byte[length];
        random.nextBytes(record);
        return record;
    }

    @Test
    void recordsOfAnyLengthReturn_andTheDigestIsThatOfTheFile() throws Exception {
        List<byte[]> records = new ArrayList<>();
        IntStream.rangeClosed(-10, 2).forEach(extra -> records.add(record(SnapshotFile.BUFFER_BYTES + extra)));
        IntStream.range(0, 30_000).forEach(_ -> records.add(record(random.nextInt(20))));
        records.add(record(5_000_001));
        MD5Hash written = SnapshotFile.write(file, records::forEach);

        assertThat(written).isEqualTo(MD5Hash.newInstance(MessageDigest.getInstance("MD5").digest(Files.readAllBytes(file))))
                .isEqualTo(SnapshotOutline.of(file).digest());
        SnapshotFile.check(file);
        SnapshotFile.read(file, in -> records.forEach(record -> assertThat(Arrays.equals(in.get(), record)).isTrue()));
    }

    @Test
    void anOutlineTellsHowManyRecordsPrecedeTheNextEmptyOne() throws IOException {
        // Records of 13 bytes put a length across each border between two reads.
        List<Integer> runs = List.of(3, 70_000, 0, 10, 600);
        SnapshotFile.write(file, out -> runs.forEach(run -> {
            Collections.nCopies(run, new byte[5]).forEach(out);
            out.accept(new byte[0]);
        }));
        SnapshotFile.read(file, SnapshotOutline.of(file), in -> runs.forEach(run -> {
            for (int left = run; left >= 0; left--) {
                assertThat(((SnapshotReader) in).recordsAhead()).isEqualTo(run < 600 ? 0 : left);
                assertThat(in.get()).hasSize(left == 0 ? 0 : 5);
            }
        }));
    }

    @Test
    void eachFlippedBitAndEachWrongLengthIsDamage_andNoDamagedRecordIsShown() throws IOException {
        List<byte[]> records = List.of(record(7), record(0), record(20));
        MD5Hash digest = SnapshotFile.write(file, records::forEach);
        byte[] intact = Files.readAllBytes(file);
        List<byte[]> spoilt = new ArrayList<>(List.of(Arrays.copyOf(intact, intact.length + 1)));
        for (int at = 0; at < intact.length; at++) {
            spoilt.add(Arrays.copyOf(intact, at));
            for (int bit : new int[] {0x01, 0x80}) {
                spoilt.add(intact.clone());
                spoilt.getLast()[at] ^= (byte) bit;
            }
        }
        for (byte[] bytes : spoilt) {
            Files.write(file, bytes);
            assertThat(SnapshotOutline.of(file).digest()).isNotEqualTo(digest);
            assertThatThrownBy(() -> SnapshotFile.check(file)).isInstanceOf(Damage.class);
            assertThatThrownBy(() -> SnapshotFile.read(file, in -> records.forEach(record -> assertThat(in.get()).isEqualTo(record))))
                    .isInstanceOf(Damage.class).hasMessage("the snapshot " + file + " is damaged");
        }
    }

    @Test
    void aLongRecordIsCheckedToo() throws IOException {
        SnapshotFile.write(file, out -> out.accept(record(200_000)));
        byte[] bytes = Files.readAllBytes(file);
        bytes[150_000] ^= 1;
        Files.write(file, bytes);
        assertThatThrownBy(() -> SnapshotFile.check(file)).isInstanceOf(Damage.class);
    }
}
