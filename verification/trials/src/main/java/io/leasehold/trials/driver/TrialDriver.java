package io.leasehold.trials.driver;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Uninterruptibles;
import java.io.IOException;
import java.util.Iterator;
import java.util.List;

/// Takes a [Harness] through a schedule, and writes what happens into a [Journal].
public final class TrialDriver {
    private final Journal journal;

    private interface Task {
        void run() throws IOException, InterruptedException;
    }

    private TrialDriver(Journal journal) {
        this.journal = journal;
    }

    /// Runs the scenes one after the other, and the steps of a scene at once, until the run is aborted.
    public static <S> void run(Harness<S> harness, Iterator<List<S>> scenes, Journal journal) {
        TrialDriver driver = new TrialDriver(journal);
        driver.attempt("the start", harness::begin);
        for (int number = 1; !journal.isAborted() && scenes.hasNext(); number++) {
            List<S> scene = scenes.next();
            String name = "scene " + number + " " + scene;
            journal.note(name + " begins");
            List<Thread> others = scene.stream().skip(1).map(step -> Thread.ofPlatform().daemon().name(step.toString())
                    .start(() -> driver.attempt(name, () -> harness.carryOut(step)))).toList();
            driver.attempt(name, () -> harness.carryOut(scene.getFirst()));
            others.forEach(Uninterruptibles::joinUninterruptibly);
            driver.attempt("the recovery from " + name, () -> harness.recover(scene));
        }
        driver.attempt("the end", harness::end);
    }

    private void attempt(String name, Task task) {
        try {
            if (!journal.isAborted()) {
                task.run();
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            journal.abort(name, "the run was interrupted");
        } catch (IOException | RuntimeException | AssertionError | LinkageError e) {
            journal.abort(name, Throwables.getStackTraceAsString(e));
        }
    }
}
