package io.leasehold.structures.internal.client.handle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class ClosingTest {
    @Test
    void aCheckedFailureIsReportedAfterTheOtherStepsHaveRun() {
        IOException failure = new IOException("broken");
        AtomicBoolean hasRun = new AtomicBoolean();
        AutoCloseable failing = () -> {
            throw failure;
        };

        assertThatThrownBy(() -> Closing.all(List.of(failing, () -> hasRun.set(true)))).isInstanceOf(IllegalStateException.class)
                .hasCause(failure);
        assertThat(hasRun).isTrue();
    }
}
