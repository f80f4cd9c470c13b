package io.leasehold.lease.internal.time;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.internal.time.TimerQueue.Timer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

final class TimerQueueProperties {
    /// With few different times, most timers are in rings. The clock overflows among them.
    @Property
    void eachTimerIsDueOnceAtTheTimeThatWasSetLast(@ForAll long seed, @ForAll @IntRange(min = 1, max = 40) int times) {
        SplittableRandom random = new SplittableRandom(seed);
        long base = Long.MAX_VALUE - times / 2;
        List<Timer<Integer>> timers = IntStream.range(0, 24).mapToObj(Timer::new).toList();
        TimerQueue<Integer> queue = new TimerQueue<>();
        Map<Integer, Integer> model = new LinkedHashMap<>();
        for (int step = 0; step < 200; step++) {
            int number = random.nextInt(timers.size());
            int time = random.nextInt(times);
            int choice = random.nextInt(20);
            if (choice == 0) {
                List<Integer> due = new ArrayList<>();
                queue.expire(base + time, due);
                assertThat(due).isEqualTo(
                        model.keySet().stream().filter(one -> model.get(one) <= time).sorted(Comparator.comparing(model::get)).toList());
                due.forEach(model::remove);
            } else {
                model.remove(number);
                if (choice < 6) {
                    queue.cancel(timers.get(number));
                } else {
                    queue.set(timers.get(number), base + time);
                    model.put(number, time);
                }
            }
            assertThat(timers.get(number).isSet()).isEqualTo(model.containsKey(number));
            assertThat(queue.deadlines()).isEqualTo(Set.copyOf(model.values()).size());
            assertThat(queue.nextNanos()).isEqualTo(model.isEmpty() ? Long.MAX_VALUE : base + Collections.min(model.values()));
        }
    }
}
