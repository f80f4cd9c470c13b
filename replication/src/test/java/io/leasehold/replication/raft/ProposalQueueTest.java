package io.leasehold.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testkit.Await;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class ProposalQueueTest {
    private static final Duration LONG = Duration.ofSeconds(30);
    private static final long FOREVER_NANOS = Duration.ofDays(1).toNanos();

    private final ProposalQueue<String> backlog = new ProposalQueue<>(10);

    private static Future<List<String>> blocked(Callable<List<String>> taking) {
        FutureTask<List<String>> task = new FutureTask<>(taking);
        Thread taker = Thread.ofPlatform().daemon().start(task);
        Await.until(LONG, "the taker waits", () -> List.of(Thread.State.WAITING, Thread.State.TIMED_WAITING).contains(taker.getState()));
        return task;
    }

    /// Takes a batch, and ends its turn.
    private List<String> take() throws InterruptedException {
        List<String> batch = backlog.take(FOREVER_NANOS, () -> { });
        backlog.endTurn(0, 0);
        return batch;
    }

    private List<String> lingerAndTake(int expected, long nanos) throws InterruptedException {
        backlog.endTurn(expected - backlog.size(), nanos);
        return take();
    }

    @Test
    void aLoneCallerTakesTheTurn_butNotWhileOthersWaitOrAreExpected() throws InterruptedException {
        assertThat(backlog.tryTakeTurn()).isTrue();
        assertThat(backlog.tryTakeTurn()).as("an entry is in flight").isFalse();
        backlog.endTurn(1, 0);
        assertThat(backlog.tryTakeTurn()).isTrue();
        backlog.endTurn(2, 0);
        assertThat(backlog.tryTakeTurn()).as("two callers are expected").isFalse();
        backlog.add("a", 1);
        assertThat(take()).containsExactly("a");
        backlog.add("b", 1);
        assertThat(backlog.tryTakeTurn()).as("it would overtake").isFalse();
    }

    @Test
    void aSleepingTakerLooksAfterATurnThatAnotherThreadHasTaken() {
        Future<List<String>> batch = blocked(() -> backlog.take(1000, () -> {
            backlog.add("after the look", 1);
            backlog.endTurn(0, 0);
        }));
        assertThat(backlog.tryTakeTurn()).isTrue();
        assertThat(batch).succeedsWithin(LONG).isEqualTo(List.of("after the look"));
    }

    @Test
    void aBatchHasTheOldestRequestsThatFit_andALongOneGoesAlone() throws InterruptedException {
        backlog.add("a", 4);
        backlog.add("b", 6);
        backlog.add("c", 1);
        backlog.add("long", 11);
        backlog.add("d", 1);
        assertThat(List.of(take(), take(), take(), take()))
                .containsExactly(List.of("a", "b"), List.of("c"), List.of("long"), List.of("d"));
    }

    @Test
    void shortRequestsPassALongOne() throws InterruptedException {
        backlog.add("long", 11);
        backlog.add("a", 2);
        backlog.add("b", 3);
        backlog.add("c", 1);

        assertThat(List.of(backlog.takeWithin(5, 5), take(), take()))
                .containsExactly(List.of("a", "b"), List.of("long"), List.of("c"));
    }

    @Test
    void aWithdrawnRequestIsNotTaken_andLeavesItsRoom() {
        backlog.add("withdrawn", 10);
        backlog.withdraw("withdrawn");
        Future<List<String>> batch = blocked(this::take);
        backlog.add("a", 1);
        assertThat(batch).succeedsWithin(LONG).isEqualTo(List.of("a"));
    }

    @Test
    void theTakerLingersForTheExpectedRequests() {
        backlog.add("a", 1);
        Future<List<String>> batch = blocked(() -> lingerAndTake(3, FOREVER_NANOS));
        backlog.add("b", 1);
        backlog.add("c", 1);
        assertThat(batch).succeedsWithin(LONG).isEqualTo(List.of("a", "b", "c"));
    }

    @Test
    void theTakerGivesUpOnRequestsThatDoNotCome_andDoesNotLingerWithAFullBatch() throws InterruptedException {
        backlog.add("a", 1);
        assertThat(lingerAndTake(3, 1000)).containsExactly("a");
        backlog.add("full", 10);
        assertThat(lingerAndTake(3, FOREVER_NANOS)).containsExactly("full");
    }

    @Test
    void closingWakesTheTaker_whateverIsAddedMeanwhile() {
        backlog.add("a", 1);
        Future<List<String>> batch = blocked(() -> lingerAndTake(3, FOREVER_NANOS));
        assertThat(backlog.close()).containsExactly("a");
        assertThat(backlog.add("late", 1)).isFalse();
        assertThat(batch).succeedsWithin(LONG).isEqualTo(List.of());
    }
}
