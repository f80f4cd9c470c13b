package io.leasehold.lease.internal.node.grant;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

final class DeadlinesProperties {
    /// With few different times, most leases are in lists.
    @Property
    void eachLeaseIsDueOnceAtTheTimeThatWasSetLast(@ForAll long seed, @ForAll @IntRange(min = 1, max = 8) int times) {
        SplittableRandom random = new SplittableRandom(seed);
        LeaseDemand demand = new LeaseDemand(null, 0, LeaseDemand.Outcome.IGNORED);
        List<NodeLease> leases = Stream.generate(() -> new NodeLease(demand, null, 0, 1, null)).limit(24).toList();
        Deadlines deadlines = new Deadlines();
        Map<NodeLease, Long> model = new HashMap<>();
        for (int step = 0; step < 500; step++) {
            NodeLease lease = leases.get(random.nextInt(leases.size()));
            long nanos = random.nextInt(times);
            int choice = random.nextInt(20);
            if (choice == 0) {
                for (NodeLease due = deadlines.pollDue(nanos); due != null; due = deadlines.pollDue(nanos)) {
                    assertThat(model.remove(due)).isLessThanOrEqualTo(nanos);
                }
                assertThat(model.values()).allMatch(left -> left > nanos);
            } else if (choice < 6) {
                deadlines.cancel(lease);
                model.remove(lease);
            } else {
                deadlines.set(lease, nanos);
                model.put(lease, nanos);
            }
            assertThat(deadlines.nextNanos()).isEqualTo(model.values().stream().min(Long::compare).orElse(Long.MAX_VALUE));
        }
    }
}
