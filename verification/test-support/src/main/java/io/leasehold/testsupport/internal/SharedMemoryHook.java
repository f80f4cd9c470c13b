package io.leasehold.testsupport.internal;

import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/// Skips a property that meets a [SharedMemoryRefusal]. jqwik finds it as a service.
public final class SharedMemoryHook implements AroundPropertyHook {
    /// jqwik creates it.
    public SharedMemoryHook() {
    }

    @Override
    public PropagationMode propagateTo() {
        return PropagationMode.ALL_DESCENDANTS;
    }

    @Override
    public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property) {
        PropertyExecutionResult result = property.execute();
        return result.throwable().filter(SharedMemoryRefusal::isIn).isPresent()
                ? result.mapTo(PropertyExecutionResult.Status.ABORTED, SharedMemoryRefusal.skip()) : result;
    }
}
