package io.leasehold.lease.internal.settings;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.ArrayList;
import java.util.List;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;

/// The meters that one binder has registered. Thread-safe.
///
/// Micrometer holds an observed object weakly but its function strongly, so each function here captures its source. Micrometer
/// also ignores a second meter with the same name and tags, so the meter of a predecessor is removed first.
public final class BoundMeters {
    private final List<Binding> bindings = new ArrayList<>();

    private record Binding(MeterRegistry registry, Meter meter) {
    }

    public synchronized void gauge(MeterRegistry registry, String name, Tags tags, @Nullable String unit, String description,
            DoubleSupplier source) {
        registry.removeByPreFilterId(new Meter.Id(name, tags, unit, description, Meter.Type.GAUGE));
        bindings.add(new Binding(registry, Gauge.builder(name, source, _ -> source.getAsDouble()).tags(tags).baseUnit(unit)
                .description(description).register(registry)));
    }

    public synchronized void counter(MeterRegistry registry, String name, Tags tags, String description, DoubleSupplier source) {
        registry.removeByPreFilterId(new Meter.Id(name, tags, null, description, Meter.Type.COUNTER));
        bindings.add(new Binding(registry, FunctionCounter.builder(name, source, _ -> source.getAsDouble()).tags(tags)
                .description(description).register(registry)));
    }

    /// Removes the meters that no successor has replaced.
    @SuppressWarnings("ReferenceEquality") // A successor's meter is equal to the one that it replaced.
    public synchronized void removeAll() {
        for (Binding binding : bindings) {
            if (binding.registry().getMeters().stream().anyMatch(meter -> meter == binding.meter())) {
                binding.registry().remove(binding.meter());
            }
        }
        bindings.clear();
    }
}
