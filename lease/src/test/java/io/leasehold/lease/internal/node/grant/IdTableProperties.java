package io.leasehold.lease.internal.node.grant;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.TreeSet;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;
import net.jqwik.api.constraints.Size;

final class IdTableProperties {
    @Property
    void holdsWhatASetHolds(@ForAll @Size(max = 200) List<@LongRange(min = 0, max = 60) Long> toggled) {
        IdTable<Long> table = new IdTable<>(id -> id);
        TreeSet<Long> model = new TreeSet<>();
        for (long id : toggled) {
            assertThat(table.get(id)).isEqualTo(model.contains(id) ? id : null);
            if (model.add(id)) {
                table.add(id);
            } else {
                model.remove(id);
                table.remove(id);
            }
        }
        assertThat(table.sorted()).containsExactlyElementsOf(model).allMatch(id -> id.equals(table.get(id))).hasSize(table.size());
    }
}
