package io.leasehold.testsupport;

import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyAttributes;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/// In the quick [Tier], runs every property from a fixed seed and with a tenth of its tries. jqwik finds it as a service.
@SuppressWarnings("exports") // Only jqwik calls it, and programs that start child JVMs need no jqwik.
public final class TierHook implements AroundPropertyHook {
    private static final int JQWIK_DEFAULT_TRIES = 1000;
    private static final int TRIES_MIN = 10;

    /// jqwik creates it.
    public TierHook() {
    }

    @Override
    public PropagationMode propagateTo() {
        return PropagationMode.ALL_DESCENDANTS;
    }

    @Override
    public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property) {
        if (Tier.isQuick()) {
            PropertyAttributes attributes = context.attributes();
            int tries = attributes.tries().orElse(Integer.getInteger("jqwik.tries.default", JQWIK_DEFAULT_TRIES));
            attributes.setTries(Math.min(tries, Math.max(TRIES_MIN, tries / 10)));
            attributes.setSeed(attributes.seed().orElse(Long.toString(Tier.QUICK_SEED)));
        }
        return property.execute();
    }
}
