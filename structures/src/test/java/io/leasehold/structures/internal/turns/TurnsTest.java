package io.leasehold.structures.internal.turns;

import static io.leasehold.structures.internal.turns.Precedence.LOSERS_MAX;
import static io.leasehold.structures.internal.turns.Precedence.LOSSES;
import static io.leasehold.structures.internal.turns.Precedence.PATIENCE_NANOS;
import static io.leasehold.structures.internal.turns.Precedence.TURN_NANOS_MAX;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class TurnsTest {
    private static final long KEY = 7;
    private static final long SLOW = 1;
    private static final long QUICK = 2;
    private static final long ATTEMPT_NANOS = PATIENCE_NANOS;

    /// It starts shortly before it wraps around.
    private final AtomicLong clock = new AtomicLong(Long.MAX_VALUE - 2 * ATTEMPT_NANOS);
    private final Precedence precedence = new Precedence(clock::get);
    private final AtomicLong word = new AtomicLong();

    private Precedence.Turn lose(long caller, int times, long gapNanos) {
        Precedence.Turn last = null;
        for (int i = 0; i < times; i++) {
            last = precedence.noteLoss(KEY, caller, clock.addAndGet(gapNanos));
        }
        return last;
    }

    @Test
    void aTurnHoldsOnlyOthersOffItsKey_untilItsCallerWins() {
        assertThat(lose(SLOW, LOSSES - 1, ATTEMPT_NANOS)).isNull();
        Precedence.Turn turn = lose(SLOW, 1, ATTEMPT_NANOS);
        assertThat(turn.remainingNanos()).isEqualTo((LOSSES - 1) * ATTEMPT_NANOS);
        assertThat(precedence.turnAgainst(KEY, QUICK)).isSameAs(turn);
        assertThat(precedence.turnAgainst(KEY, SLOW)).isNull();
        assertThat(precedence.turnAgainst(KEY + 1, QUICK)).isNull();

        precedence.noteWin(KEY, QUICK);
        assertThat(turn.ended()).isNotDone();
        precedence.noteWin(KEY, SLOW);
        assertThat(turn.ended()).isDone();
        assertThat(precedence.turnAgainst(KEY, QUICK)).isNull();
    }

    @Test
    void briefBadLuck_rareAttempts_andPollingGetNoTurn() {
        assertThat(lose(QUICK, 100, PATIENCE_NANOS / 100)).isNull();
        assertThat(lose(SLOW, 100, TURN_NANOS_MAX + 1)).isNull();
        for (int i = 0; i < 100; i++) {
            clock.addAndGet(ATTEMPT_NANOS);
            assertThat(precedence.noteLoss(KEY, SLOW, 42)).isNull();
        }
    }

    @Test
    void aCallerThatNeverWinsLeavesTheKeyOpenHalfOfTheTime() {
        int held = 0;
        int attempts = 1000;
        for (int i = 0; i < attempts; i++) {
            lose(SLOW, 1, ATTEMPT_NANOS);
            Precedence.Turn turn = precedence.turnAgainst(KEY, QUICK);
            if (turn != null) {
                held++;
                assertThat(turn.remainingNanos()).isLessThanOrEqualTo(TURN_NANOS_MAX);
            }
        }
        assertThat(held).isBetween(attempts / 4, attempts / 2 + (int) (TURN_NANOS_MAX / ATTEMPT_NANOS));
    }

    @Test
    void theEldestLoserComesFirst_unlessItHasLeft() {
        lose(3, LOSSES, ATTEMPT_NANOS);
        precedence.noteLoss(KEY, SLOW, 0);
        assertThat(lose(SLOW, LOSSES, ATTEMPT_NANOS)).as("the key is still open to all").isNull();
        precedence.noteWin(KEY, 3);
        assertThat(lose(QUICK, 2 * LOSSES, ATTEMPT_NANOS)).isNull();
        assertThat(precedence.turnAgainst(KEY, SLOW)).isNull();
        assertThat(lose(QUICK, 1, TURN_NANOS_MAX)).isNotNull();
    }

    @Test
    void itNotesOnlySoManyLosers_andForgetsAll() {
        LongStream.range(0, LOSERS_MAX).forEach(other -> precedence.noteLoss(100 + other, QUICK, 0));
        assertThat(lose(SLOW, LOSSES, ATTEMPT_NANOS)).isNull();
        precedence.noteWin(100, QUICK);
        assertThat(lose(SLOW, LOSSES, ATTEMPT_NANOS)).isNotNull();
        clock.addAndGet(2 * TURN_NANOS_MAX);
        precedence.noteWin(KEY, QUICK);
        assertThat(precedence.isIdle()).isTrue();
    }

    private RootTurns withTurn() {
        RootTurns turns = new RootTurns(word::compareAndSet, clock::get);
        for (int i = 0; i < LOSSES; i++) {
            turns.noteLoss(KEY, SLOW, clock.addAndGet(ATTEMPT_NANOS));
        }
        return turns;
    }

    @Test
    void theWordHoldsOthersOffItsKey_untilItsCallerWins() {
        RootTurns own = withTurn();
        RootTurns other = new RootTurns(word::compareAndSet, clock::get);
        assertThat(word.get() >>> Integer.SIZE).isEqualTo(KEY);
        assertThat(own.mustWait(KEY, SLOW, word.get())).isFalse();
        assertThat(other.mustWait(KEY, SLOW, word.get())).isTrue();
        assertThat(other.mustWait(KEY + 1, SLOW, word.get())).isFalse();
        own.noteWin(KEY, SLOW);
        assertThat(word).hasValue(0);
    }

    @Test
    void anotherClearsTheWordOfADeadCaller() {
        withTurn();
        RootTurns other = new RootTurns(word::compareAndSet, clock::get);
        assertThat(other.mustWait(KEY, QUICK, word.get())).isTrue();
        clock.addAndGet(TURN_NANOS_MAX + 1);
        assertThat(other.mustWait(KEY, QUICK, word.get())).isFalse();
        assertThat(word).hasValue(0);
    }
}
