package io.leasehold.trials.rehearsal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.leasehold.lease.CapacityException;
import io.leasehold.lease.OutcomeUnknownException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// The models accept what the manual allows, and nothing else.
final class ModelsTest {
    private final List<Upheaval> upheavals = new ArrayList<>();
    private final Register register = new Register(upheavals);
    private final Parcels parcels = new Parcels(upheavals);

    private void put(long value) {
        register.write(0, Map.of(0, value)).run(() -> { });
    }

    private void putAndFail(long value, RuntimeException failure) {
        assertThatThrownBy(() -> register.write(0, Map.of(0, value)).run(() -> {
            throw failure;
        })).isSameAs(failure);
    }

    private List<Long> possible(int user, Duration lag) {
        return LongStream.range(0, 6).filter(value -> catchThrowable(
                () -> register.check(0, value, new Register.Read(user, Span.now(), Span.now(), lag.toNanos(), null))) == null)
                .boxed().toList();
    }

    private List<Long> possible() {
        return possible(1, Duration.ZERO);
    }

    private Upheaval shake(Span source) {
        upheavals.add(new Upheaval("a test", source));
        return upheavals.getLast();
    }

    @Test
    void aReadReturnsTheLastWrite_orOneInDoubt_orALoadThatNoWriteHasFollowed() {
        assertThat(possible()).containsExactly(0L);
        register.load(1, 0, 5);
        put(1);
        put(2);
        assertThat(possible()).containsExactly(2L);
        assertThat(possible(1, Duration.ofDays(1))).containsExactly(0L, 1L, 2L, 5L);
        assertThat(possible(0, Duration.ofDays(1))).containsExactly(2L);
        putAndFail(3, CapacityException.of("full"));
        putAndFail(4, OutcomeUnknownException.of("lost", null));
        assertThat(possible()).containsExactly(2L, 4L);
    }

    @Test
    void aRestoreBringsBackWhatItsCopyHas_andALossLastsUntilTheNextWrite() {
        put(1);
        put(2);
        Span dump = new Span().finish();
        put(3);
        Upheaval restore = shake(dump);
        assertThat(possible()).containsExactly(0L, 2L, 3L);
        restore.complete();
        assertThat(possible()).containsExactly(2L);
        shake(null).end();
        assertThat(possible()).containsExactly(0L, 2L);
        put(4);
        assertThat(possible()).containsExactly(4L);
    }

    @Test
    void anElementIsNeitherLostNorBackNorEarly_unlessARestoreExplainsIt() {
        parcels.add(0, List.of(1L, 2L), Duration.ZERO).run(() -> { });
        Span dump = new Span().finish();
        parcels.add(0, List.of(3L), Duration.ofHours(1)).run(() -> { });
        parcels.end(1, new Change(0)).run(() -> { });

        parcels.checkRest(List.of(2L, 3L), Span.now());
        assertThatThrownBy(() -> parcels.checkRest(List.of(2L), Span.now())).hasMessageContaining("lost");
        assertThatThrownBy(() -> parcels.deliver(1, Span.now())).hasMessageContaining("is back");
        assertThatThrownBy(() -> parcels.deliver(3, Span.now())).hasMessageContaining("early");
        assertThatThrownBy(() -> parcels.deliver(4, Span.now())).hasMessageContaining("never added");

        shake(dump).complete();
        parcels.checkRest(List.of(1L, 2L), Span.now());
        assertThatThrownBy(() -> parcels.checkRest(List.of(1L), Span.now())).hasMessageContaining("lost");
    }

    @Test
    void aDestroyedStructureMayLackMembersForItsReplicas_onlyWhileOneIsTakenOut() {
        Excuses excuses = new Excuses();
        Subject<?> subject =
                new CounterSubject(new Subject.Setting("c", false, false, 2, Subject.PATIENT, excuses, new SplittableRandom(0)));
        RuntimeException refusal = new IllegalArgumentException("'c' needs 2 durable nodes, and the cluster has 1");
        subject.upheavals.add(shake(null));
        Action.DESTROY.harms().forEach(excuses::begin);
        assertThatThrownBy(() -> subject.judge(refusal, Span.now())).hasMessageContaining("does not explain");

        Action.REMOVE_MEMBER.harms().forEach(excuses::begin);
        assertThat(subject.judge(refusal, Span.now())).isFalse();
        assertThatThrownBy(() -> subject.judge(new IllegalArgumentException("'c' has other codecs"), Span.now()))
                .hasMessageContaining("does not explain");
        subject.upheavals.clear();
        assertThatThrownBy(() -> subject.judge(refusal, Span.now())).hasMessageContaining("does not explain");
    }
}
