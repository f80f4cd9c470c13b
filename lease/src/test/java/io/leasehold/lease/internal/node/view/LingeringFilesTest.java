package io.leasehold.lease.internal.node.view;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rdma.internal.pages.SealedPages;
import io.leasehold.rdma.internal.pages.SystemPages;
import io.leasehold.testkit.Await;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@Timeout(60)
@EnabledOnOs(value = OS.LINUX, disabledReason = "mapped reads need Linux")
final class LingeringFilesTest {
    private static final int BYTES = 2 * SystemPages.PAGE_BYTES;

    private final LingeringFiles files = new LingeringFiles(() -> BYTES);
    private final List<MemorySegment> readers = new ArrayList<>();
    private final AtomicInteger recycled = new AtomicInteger();

    @AfterEach
    void close() {
        files.close();
    }

    /// Returns the number of a file that only a reader still has.
    private int givenUp() throws IOException {
        SealedPages file = SealedPages.create(BYTES);
        int number = files.watch(file);
        readers.add(SystemPages.mapForReading(file.descriptor(), BYTES, () -> { }));
        file.discard();
        return number;
    }

    private void letGo(int reader, BooleanSupplier effect) {
        SystemPages.blank(readers.get(reader));
        Await.until(Duration.ofSeconds(50), "the file has ended", () -> {
            files.poll();
            return effect.getAsBoolean();
        });
    }

    @Test
    void aFreedRangeWaitsForItsReaderOnlyIfTheNodeHasNoMemoryToSpare() throws IOException {
        files.addFreed(givenUp(), BYTES, recycled::incrementAndGet);
        files.addFreed(givenUp(), BYTES, recycled::incrementAndGet);
        files.poll();
        assertThat(recycled).hasValue(1);
        assertThat(files.isExcessive()).isFalse();
        letGo(1, () -> recycled.get() == 2);
        letGo(0, files::isEmpty);
        assertThat(recycled).hasValue(2);
    }

    @Test
    void filesOfRangesInUseAreExcessiveUntilTheyEnd() throws IOException {
        files.add(givenUp(), BYTES);
        files.add(givenUp(), BYTES);
        assertThat(files.isExcessive()).isTrue();
        letGo(0, () -> !files.isExcessive());
    }
}
