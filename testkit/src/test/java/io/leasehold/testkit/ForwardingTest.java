package io.leasehold.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Method;
import org.junit.jupiter.api.Test;

/// The compiler does not report a default method that a wrapper fails to forward.
final class ForwardingTest {
    @Test
    void aDeviceOverridesEveryDefaultMethodButTheProbe() {
        assertThat(ForwardingDevice.class.getMethods()).filteredOn(method -> method.getDeclaringClass().isInterface())
                .extracting(Method::getName).containsExactly("probe");
    }

    @Test
    void aQueuePairOverridesEveryDefaultMethod() {
        assertThat(ForwardingQueuePair.class.getMethods()).noneMatch(method -> method.getDeclaringClass().isInterface());
    }
}
