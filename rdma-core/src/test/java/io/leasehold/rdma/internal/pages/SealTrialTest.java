package io.leasehold.rdma.internal.pages;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/// A seal that is left out stands for one that a system accepts and does not enforce.
@EnabledOnOs(value = OS.LINUX, disabledReason = "seals need Linux")
final class SealTrialTest {
    private static final int SHRINK = 0x2;
    private static final int GROW = 0x4;
    private static final int FUTURE_WRITE = 0x10;

    @Test
    void linuxAllowsNoChange() throws IOException {
        assertThat(SealTrial.breaches()).isEmpty();
    }

    @Test
    void eachChangeIsFoundWhereItsSealDoesNotHold() throws IOException {
        assertThat(SealTrial.breaches(SealedPages.SEALS & ~SHRINK)).containsExactly("shrinking", "o-trunc");
        assertThat(SealTrial.breaches(SealedPages.SEALS & ~GROW)).containsExactly("growing", "allocating");
        // Older kernels refuse MADV_REMOVE on any read-only mapping.
        assertThat(SealTrial.breaches(SealedPages.SEALS & ~FUTURE_WRITE)).filteredOn(change -> !change.equals("madv-remove"))
                .containsExactly("write", "pwrite", "mmap", "mprotect", "hole-punching");
    }
}
