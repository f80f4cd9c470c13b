package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.rig.TestCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A priority queue as a leaderboard.
@Timeout(60)
@Tag("system")
final class LeaderboardTest {
    @AutoClose
    private final Leasehold client = Leasehold.embedded();
    private final RemotePriorityQueue<Integer> board = client.priorityQueue("board", Codec.INT).open();
    private final Map<Integer, Long> model = new HashMap<>();

    private List<Map.Entry<Integer, Long>> sorted(long lowest, long highest) {
        return model.entrySet().stream().filter(one -> one.getValue() >= lowest && one.getValue() <= highest).map(Map.Entry::copyOf)
                .sorted(Map.Entry.<Integer, Long>comparingByValue().reversed().thenComparing(Map.Entry.comparingByKey())).toList();
    }

    private long drop(long lowest, long highest, long skipped, long most) {
        List<Map.Entry<Integer, Long>> doomed = sorted(lowest, highest).stream().skip(skipped).limit(most).toList();
        doomed.forEach(one -> model.remove(one.getKey()));
        return doomed.size();
    }

    @Test
    void ranksAndRangesAreThoseOfASortedList() {
        Random random = new Random(1);
        for (int step = 0; step < 3000; step++) {
            int element = random.nextInt(120);
            long score = random.nextLong(-20, 20);
            int skipped = random.nextInt(60);
            switch (random.nextInt(40)) {
                case 0 -> assertThat(board.removeByPriority(score, score + 1)).isEqualTo(drop(score, score + 1, 0, 999));
                case 1 -> assertThat(board.removeByRank(skipped, 3)).isEqualTo(drop(Long.MIN_VALUE, Long.MAX_VALUE, skipped, 3));
                case 2 -> {
                    model.merge(element, score, Long::sum);
                    long _ = drop(Long.MIN_VALUE, Long.MAX_VALUE, 50, 999);
                    assertThat(board.addAndTrim(element, score, 50)).isEqualTo(model.containsKey(element));
                }
                case 3, 4, 5, 6 -> assertThat(board.addToPriority(element, score)).isEqualTo(model.merge(element, score, Long::sum));
                default -> assertThat(board.set(element, score)).isEqualTo(model.put(element, score) == null);
            }
            List<Map.Entry<Integer, Long>> all = sorted(Long.MIN_VALUE, Long.MAX_VALUE);
            assertThat(board.rank(skipped).orElse(-1)).isEqualTo(all.stream().map(Map.Entry::getKey).toList().indexOf(skipped));
            assertThat(board.rangeByRank(skipped, 9)).isEqualTo(all.stream().skip(skipped).limit(9).toList());
            assertThat(board.rangeByPriority(score, 5, 2, 9)).isEqualTo(sorted(score, 5).stream().skip(2).limit(9).toList());
            assertThat(board.countByPriority(score, 5)).isEqualTo(sorted(score, 5).size());
        }
    }

    @Test
    void extremePrioritiesAreInRange_andABadOperationChangesNothing() {
        board.set(1, Long.MAX_VALUE);
        board.set(2, Long.MIN_VALUE);

        assertThatThrownBy(() -> board.addAndTrim(1, 1, 0)).isInstanceOf(ObjectOperationException.class);
        assertThatIllegalArgumentException().isThrownBy(() -> board.setAndTrim(3, 1, -1));
        assertThatIllegalArgumentException().isThrownBy(() -> board.rangeByRank(0, 1025));

        assertThat(board.countByPriority(Long.MIN_VALUE, Long.MAX_VALUE)).isEqualTo(2);
        assertThat(board.rangeByPriority(Long.MIN_VALUE, Long.MIN_VALUE, 0, 9)).containsExactly(Map.entry(2, Long.MIN_VALUE));
        assertThat(board.rangeByRank(Long.MAX_VALUE, 9)).isEmpty();
    }

    /// A tree that did not keep its balance would overflow the stack.
    @Test
    void scoresInOrderStayBalanced_andLongRemovalsTakeSeveralSteps() {
        IntStream.range(0, 30_000).forEach(i -> board.set(i, i));

        assertThat(board.removeByRank(10, 9000)).isEqualTo(9000);
        assertThat(board.rank(20_989)).hasValue(10);
        assertThat(board.setAndTrim(-1, 20_990, 11)).isTrue();
        assertThat(board.rangeByRank(9, 9)).containsExactly(Map.entry(29_990, 29_990L), Map.entry(-1, 20_990L));
    }

    @Test
    void equalElementsAreFound() {
        record Player(String name, List<Integer> teams) {
        }
        RemotePriorityQueue<Player> players = client.priorityQueue("players", Codec.ofRecord(Player.class)).open();
        players.set(new Player("ann", List.of(1, 2)), 5);

        assertThat(players.rank(new Player("ann", new ArrayList<>(List.of(1, 2))))).hasValue(0);
    }

    @Test
    void nobodySeesMoreThanATrimKeeps(@TempDir Path root) {
        try (TestCluster cluster = TestCluster.durable(root, 1).startAll()) {
            RemotePriorityQueue<Integer> best = cluster.connect().priorityQueue("best", Codec.INT).replicas(1).open();
            CompletableFuture<?> writer = CompletableFuture.runAsync(() -> IntStream.range(0, 100).forEach(i -> best.setAndTrim(i, i, 2)));
            while (!writer.isDone()) {
                assertThat(best.size()).isLessThanOrEqualTo(2);
            }
            writer.join();

            cluster.restartAll();
            assertThat(best.top(9)).containsExactly(Map.entry(99, 99L), Map.entry(98, 98L));
        }
    }
}
