package io.leasehold.testsupport.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import net.jqwik.api.Example;

final class SharedMemoryRefusalTest {
    @Example
    void onlyThatRefusalSkips_andNeverOnLinux() {
        Throwable refusal = new IllegalStateException(new IOException("it needs the futex of Linux on x86-64 or AArch64"));
        assertThat(SharedMemoryRefusal.isIn(refusal, "Mac OS X")).isTrue();
        assertThat(SharedMemoryRefusal.isIn(refusal, "Linux")).isFalse();
        assertThat(SharedMemoryRefusal.isIn(new AssertionError("expected 1"), "Mac OS X")).isFalse();
    }
}
