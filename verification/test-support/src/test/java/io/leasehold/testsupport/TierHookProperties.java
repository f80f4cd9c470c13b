package io.leasehold.testsupport;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.lifecycle.AfterProperty;

/// The hook must see the tries that a class sets for all its properties.
@PropertyDefaults(tries = 300)
final class TierHookProperties {
    private final List<Long> drawn = new ArrayList<>();

    @Property
    void theTierSetsTheNumberOfTries(@ForAll long value) {
        drawn.add(value);
    }

    @AfterProperty
    void count() {
        assertThat(drawn).hasSize(Tier.of(30, 300));
    }
}
