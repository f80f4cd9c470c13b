package io.leasehold.examples;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@Timeout(240)
@EnabledOnOs(value = OS.LINUX, disabledReason = "mapped reads need Linux")
@Tag("system")
final class SharedTableTest {
    @Test
    void readersMapTheTable_andAStrayWriteEndsOnlyItsOwnProcess() throws InterruptedException {
        assertThat(QuickstartTest.printedBy(() -> {
            try {
                SharedTable.main(new String[0]);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        })).containsSubsequence("writes to the table's memory", "The kernel has refused that", "has checked", "has checked",
                "All 100000 entries are intact");
    }
}
