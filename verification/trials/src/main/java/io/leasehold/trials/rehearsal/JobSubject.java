package io.leasehold.trials.rehearsal;

import com.google.common.collect.Lists;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Job;
import io.leasehold.structures.RemoteWorkQueue;
import io.leasehold.structures.WorkQueueBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/// A work queue.
final class JobSubject extends Subject<RemoteWorkQueue<String>> {
    private static final List<Duration> DELAYS = List.of(Duration.ZERO, Duration.ZERO, Duration.ofMillis(200), Duration.ofHours(1));

    private final Parcels parcels = new Parcels(upheavals);
    private final boolean recreates;
    private final boolean changesSettings;
    private final Duration visibility;

    JobSubject(Setting setting) {
        super(setting);
        recreates = replicas == 0 && setting.random().nextBoolean();
        changesSettings = setting.random().nextInt(4) == 0;
        visibility = Duration.ofMillis(setting.random().nextBoolean() ? 300 : 60_000);
    }

    @Override
    RemoteWorkQueue<String> open(User user) {
        WorkQueueBuilder<String> builder = user.client().workQueue(name, Codec.UTF_8).timeout(timeout).visibility(visibility)
                .maxDeliveries(changesSettings && user.isNewRelease() ? 4 : 3);
        return (replicas > 0 ? builder.replicas(replicas) : recreates ? builder.recreateIfLost() : builder).open();
    }

    @Override
    void use(RemoteWorkQueue<String> queue, User user) throws InterruptedException {
        int draw = user.random().nextInt(100);
        long begin = Span.now();
        if (draw < 45) {
            Duration delay = DELAYS.get(user.random().nextInt(DELAYS.size()));
            List<Long> ids = Stream.generate(Subject::nextVersion).limit(user.random().nextInt(1, 4)).toList();
            parcels.add(user.number(), ids, delay).run(() -> queue.addAll(Lists.transform(ids, id -> text(0, id, user.random())), delay));
        } else if (draw < 90) {
            settle(queue.receive(user.random().nextInt(1, 5), Duration.ofMillis(user.random().nextInt(20))), begin, user);
        } else if (draw < 96) {
            settle(Optional.ofNullable(queue.receiveDeadLetter(Duration.ZERO)).stream().toList(), begin, user);
        } else if (draw < 99) {
            long _ = queue.redriveAll();
        } else {
            expectRefusal(() -> queue.add(text(0, nextVersion(), TOO_LONG)));
        }
    }

    private void settle(List<Job<String>> jobs, long begin, User user) {
        jobs.forEach(job -> parcels.deliver(versionOf(0, job.value()), begin));
        // A slow consumer still holds its jobs when the operator acts.
        LockSupport.parkNanos(!jobs.isEmpty() && user.chance(30) ? user.random().nextLong(2_000_000_000) : 0);
        for (Job<String> job : jobs) {
            switch (user.random().nextInt(10)) {
                case 0 -> job.release(Duration.ofMillis(user.random().nextInt(100)));
                case 1 -> job.renew();
                case 2 -> job.reject();
                default -> parcels.end(versionOf(0, job.value()), new Change(user.number())).run(job::acknowledge, wasHeld -> wasHeld);
            }
        }
    }

    @Override
    void checkAll(RemoteWorkQueue<String> queue, User user) {
        long begin = Span.now();
        List<Long> rest = queue.scan().map(job -> versionOf(0, job.value())).toList();
        if (Set.copyOf(rest).size() < rest.size()) {
            throw new AssertionError("the queue holds a job twice");
        }
        parcels.checkRest(rest, begin);
    }

    @Override
    boolean recreates() {
        return recreates;
    }

    @Override
    String options() {
        return ", visibility " + visibility + ", two settings " + changesSettings + ", recreates " + recreates;
    }
}
