package io.leasehold.trials.rehearsal;

import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Tells the models what the schedule destroys. Thread-safe.
record Upheavals(List<RehearsedStructure<?>> subjects) {
    Upheaval begin(String cause, @Nullable Span source, Predicate<RehearsedStructure<?>> isAffected) {
        Upheaval upheaval = new Upheaval(cause, source);
        subjects.stream().filter(isAffected).forEach(subject -> subject.upheavals.add(upheaval));
        return upheaval;
    }

    void loseVolatile(String cause) {
        Upheaval _ = begin(cause, null, subject -> subject.replicas == 0);
    }

    /// Ends those that have lasted until the cluster is whole again.
    void endAll() {
        subjects.forEach(subject -> subject.upheavals.forEach(upheaval -> upheaval.span.finish()));
    }
}
