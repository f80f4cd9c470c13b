package io.leasehold.trials.rehearsal;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Tells the models what the schedule destroys. Thread-safe.
final class Upheavals {
    private final List<Subject<?>> subjects;
    /// Those that last until the cluster is whole again.
    private final List<Upheaval> open = new CopyOnWriteArrayList<>();

    Upheavals(List<Subject<?>> subjects) {
        this.subjects = subjects;
    }

    Upheaval begin(String cause, @Nullable Span source, Predicate<Subject<?>> isAffected) {
        Upheaval upheaval = new Upheaval(cause, source);
        subjects.stream().filter(isAffected).forEach(subject -> subject.upheavals.add(upheaval));
        open.add(upheaval);
        return upheaval;
    }

    void loseVolatile(String cause) {
        Upheaval _ = begin(cause, null, subject -> subject.replicas == 0);
    }

    void endAll() {
        open.forEach(Upheaval::end);
        open.clear();
    }
}
