package io.leasehold.trials.rehearsal;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import com.google.common.base.Stopwatch;
import com.google.common.base.Throwables;
import com.google.common.collect.Maps;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.structures.Leasehold;
import io.leasehold.testkit.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// One run of a [Plan]. For one thread.
final class Rehearsal {
    private static final Duration CALM = Duration.ofMillis(400);
    private static final int KEY_CHARS = 50;

    private final Plan plan;
    private final Consumer<String> progress;
    private final List<String> diary = new CopyOnWriteArrayList<>();
    private final List<Subject<?>> subjects;
    /// The first of each sort.
    private final Map<String, String> findings = Collections.synchronizedMap(new LinkedHashMap<>());
    private final Set<Subject<?>> failed = ConcurrentHashMap.newKeySet();
    /// Whether the operator has failed, after which the models no longer know what may be lost.
    private volatile boolean isBroken;
    private volatile boolean isOver;

    /// @param progress gets a line for each step and command
    Rehearsal(Plan plan, Consumer<String> progress) {
        this.progress = progress;
        this.plan = plan;
        subjects = makeSubjects();
    }

    private List<Subject<?>> makeSubjects() {
        return plan.structures().stream().<Subject<?>>map(structure -> {
            RandomGenerator random = new SplittableRandom(structure.seed());
            return structure.kind().create(new Subject.Setting(structure.name(), plan.deployment().nodes(), structure.replicas(),
                    Duration.ofSeconds(Plan.pick(List.of(1, 3, 10), random)), random));
        }).toList();
    }

    /// Runs it with the nodes' files in `root`, and returns what went wrong.
    Optional<String> run(Path root, Coverage coverage) {
        try (Site site = new Site(plan.deployment(), root, this::note)) {
            try {
                operate(site, coverage);
            } catch (IOException | RuntimeException | AssertionError e) {
                fail(null, "the operator", e);
            } finally {
                isOver = true;
            }
            // Users that still work fail when the site closes.
            synchronized (findings) {
                return findings.isEmpty() ? Optional.empty() : Optional.of(report());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void operate(Site site, Coverage coverage) throws IOException {
        Operator operator = new Operator(site, subjects, this::makeSubjects, this::note);
        operator.mend();
        List<Leasehold> clients = List.of(site.connect(), site.connect());
        for (int i = 0; i < subjects.size(); i++) {
            startUsers(subjects.get(i), clients, new SplittableRandom(plan.structures().get(i).seed()));
        }
        awaitProgress();
        for (List<Plan.Step> scene : plan.scenes()) {
            scene.stream().map(step -> start(Thread.ofPlatform().daemon(), null, step.toString(), () -> operator.carryOut(step))).toList()
                    .forEach(Uninterruptibles::joinUninterruptibly);
            if (isBroken) {
                return;
            }
            operator.mend();
            note("the cluster is whole");
            awaitProgress();
            coverage.note(plan.structures(), scene);
        }
        isOver = true;
        Stopwatch watch = Stopwatch.createStarted();
        for (Thread user : subjects.stream().flatMap(subject -> subject.threads.stream()).toList()) {
            Uninterruptibles.joinUninterruptibly(user, Site.HANG.minus(watch.elapsed()));
            if (user.isAlive()) {
                throw new AssertionError(user.getName() + " does not recover, at " + List.of(user.getStackTrace()));
            }
        }
        Subject.User last = new Subject.User(Plan.USERS + 1, site.connect(), true, new SplittableRandom(plan.seed()));
        subjects.forEach(subject -> checkAll(subject, last));
        if (findings.isEmpty() && plan.seed() % 3 == 0) {
            clients.forEach(Leasehold::close);
            operator.destroyAll();
        }
        coverage.noteOperations(subjects.stream().mapToLong(subject -> subject.operations.sum()).sum());
    }

    private void startUsers(Subject<?> subject, List<Leasehold> clients, SplittableRandom random) {
        long paceNanos = Plan.pick(List.of(10_000_000L, 40_000_000L), random) * subjects.size();
        for (int number = 0; number < Math.min(Plan.USERS, subject.usersMax()); number++) {
            Subject.User user = new Subject.User(number, clients.get(number % 2), number % 2 == 1, random.split());
            boolean opensOften = random.nextInt(5) == 0;
            subject.threads.add(start(random.nextInt(3) == 0 ? Thread.ofVirtual() : Thread.ofPlatform().daemon(), subject,
                    subject.name + ", user " + number, () -> subject.work(user, opensOften, paceNanos, () -> isOver)));
        }
    }

    private interface Task {
        void run() throws Exception;
    }

    private Thread start(Thread.Builder threads, @Nullable Subject<?> subject, String name, Task task) {
        return threads.name(name).start(() -> {
            try {
                task.run();
            } catch (Exception | AssertionError | LinkageError e) {
                fail(subject, name, e);
            }
        });
    }

    /// Waits until each structure has been used again, unless it may be lost.
    private void awaitProgress() {
        Map<Subject<?>, Long> before = Maps.toMap(subjects, subject -> subject.operations.sum());
        Uninterruptibles.sleepUninterruptibly(CALM);
        before.forEach((subject, count) -> Await.until(Site.HANG, subject.name + " is used", () -> failed.contains(subject)
                || subject.complaint != null || subject.operations.sum() > count
                || (subject.replicas == 0 && !subject.recreates() && !subject.upheavals.isEmpty())));
    }

    private void checkAll(Subject<?> subject, Subject.User user) {
        Optional.ofNullable(subject.complaint).ifPresent(complaint -> fail(subject, subject.name, complaint));
        try {
            if (!failed.contains(subject)) {
                subject.checkAll(user);
            }
        } catch (RuntimeException | AssertionError e) {
            fail(subject, subject.name + ", in the end", e);
        }
    }

    private void note(String line) {
        String timed = Span.seconds(Span.now()) + " " + line;
        diary.add(timed);
        progress.accept(timed);
    }

    /// The run goes on without that thread, so that one fault hides no other.
    private void fail(@Nullable Subject<?> subject, String who, Throwable cause) {
        if (subject == null) {
            isBroken = true;
        } else {
            failed.add(subject);
        }
        findings.putIfAbsent(CharMatcher.inRange('0', '9').removeFrom(Ascii.truncate(cause.toString(), KEY_CHARS, "")),
                who + " at " + Span.seconds(Span.now()) + ": " + Throwables.getStackTraceAsString(cause));
    }

    private String report() {
        return String.join("", findings.values()) + Stream.concat(subjects.stream()
                .map(subject -> subject + ", upheavals " + subject.upheavals + ", last failure " + subject.lastFailure), diary.stream())
                .map(line -> "  " + line + "\n").collect(Collectors.joining());
    }
}
