package io.leasehold.simulation;

import static org.assertj.core.api.Assertions.assertThatNoException;

import io.leasehold.testkit.simulation.FaultyPackage;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// A fault names its class, method and call in strings, so the compiler does not notice when one of them is moved or renamed.
final class FaultTest {
    @ParameterizedTest
    @EnumSource
    void everyFaultStillApplies(Fault fault) throws ClassNotFoundException {
        Class<?> target = Class.forName(fault.planted.type(), false, Fault.class.getClassLoader());
        assertThatNoException().isThrownBy(() -> new FaultyPackage(target, List.of(fault.planted)));
    }
}
