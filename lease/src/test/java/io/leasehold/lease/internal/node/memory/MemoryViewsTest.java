package io.leasehold.lease.internal.node.memory;

import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MemoryViewsTest {
    private static final long GIB = 1L << 30;

    /// The file is sparse.
    @Test
    void anAccessMayCrossFromOneGibibyteIntoTheNext(@TempDir Path directory) throws IOException {
        try (Arena arena = Arena.ofConfined(); FileChannel file = FileChannel.open(directory.resolve("memory"),
                StandardOpenOption.CREATE_NEW, StandardOpenOption.SPARSE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            MemorySegment memory = file.map(FileChannel.MapMode.READ_WRITE, 0, 5 * GIB, arena);
            MemoryViews views = new MemoryViews(memory);
            for (long offset : new long[] {0, GIB - 8, 2 * GIB - 8, 4 * GIB - 8, 5 * GIB - 16}) {
                long[] words = new long[2];
                byte[] bytes = new byte[16];

                views.write(offset, new long[] {offset, 1}, 2);
                views.read(offset, bytes, 0, bytes.length);
                views.setWord(offset + 8, 2);
                assertThat(memory.get(JAVA_LONG, offset + 8)).isEqualTo(2);
                views.write(offset, bytes, 0, bytes.length);
                views.read(offset, words, 0, 2);

                assertThat(words).containsExactly(offset, 1);
                assertThat(memory.get(JAVA_LONG, offset)).isEqualTo(offset);
                assertThat(views.word(offset + 8)).isEqualTo(1);
            }
        }
    }
}
