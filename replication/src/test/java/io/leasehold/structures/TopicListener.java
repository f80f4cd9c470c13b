package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rig.TestCluster;
import io.leasehold.testkit.Await;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;

/// Notes what a subscription passes on, with [#GAP] for each gap.
final class TopicListener {
    static final int GAP = -1;

    final List<Integer> heard = Collections.synchronizedList(new ArrayList<>());
    final Subscription subscription;

    TopicListener(RemoteTopic<Integer> topic) {
        subscription = topic.subscribe(heard::add, () -> heard.add(GAP));
    }

    TopicListener(RemoteTopic<Integer> topic, long after) {
        subscription = topic.subscribeAfter(after, (message, _) -> heard.add(message), () -> heard.add(GAP));
    }

    static Integer[] range(int from, int to) {
        return IntStream.range(from, to).boxed().toArray(Integer[]::new);
    }

    /// It only waits, so the subscription has to deliver by itself.
    void expect(Integer... all) {
        Await.until(TestCluster.LONG, "the listener has " + all.length + " messages", () -> heard.size() >= all.length);
        assertThat(List.copyOf(heard)).containsExactly(all);
    }
}
