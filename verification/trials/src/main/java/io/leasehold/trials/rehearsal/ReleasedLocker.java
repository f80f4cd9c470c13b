package io.leasehold.trials.rehearsal;

import io.leasehold.rdma.Link;
import io.leasehold.rig.Child;
import io.leasehold.rig.TestCluster;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Jvm;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/// A client process of an earlier release, which contends with the users of a lock. The same model judges its holds, but nothing judges
/// its failures. Thread-safe.
final class ReleasedLocker implements AutoCloseable {
    private static final Duration WORK = Duration.ofMillis(20);

    private final Child child;
    private final RehearsedLock subject;
    private final AtomicLong holds = new AtomicLong();

    /// @param classPath of the release and its dependencies
    ReleasedLocker(Site site, String classPath, RehearsedLock subject) throws IOException {
        this.subject = subject;
        Link link = site.deployment.link();
        Path own = Path.of(URI.create(getClass().getProtectionDomain().getCodeSource().getLocation().toString()));
        child = new Child(Child.small(Jvm.of(ReleasedLockerMain.class)).classPath(classPath + File.pathSeparator + own)
                .options("-Dstdin.encoding=UTF-8").arguments(link == Link.TCP ? site.cluster.list() : site.cluster.list(site.cluster.all()),
                        link.name(), site.credentials.map(files -> files.authority().toString()).orElse(""))
                .builder().redirectError(site.root.resolve("released.log").toFile()));
        child.tell(subject.name);
    }

    /// Has it work until the application stops, and returns after its first hold.
    void start(Application application) {
        application.repeat(subject, subject.name + ", the released client", _ -> takeTurn());
        Await.until(TestCluster.LONG, "the released client has held " + subject.name, () -> holds.get() > 0 || !child.isAlive());
    }

    private void takeTurn() {
        long asked = Span.now();
        String token = child.ask(ReleasedLockerMain.LOCK);
        if (!token.equals(ReleasedLockerMain.FAILED)) {
            LockModel.Turn turn = subject.model.begin(Long.parseLong(token), asked, Span.now());
            Site.pass(WORK);
            long end = Span.now();
            if (child.ask(ReleasedLockerMain.UNLOCK).equals(ReleasedLockerMain.DONE)) {
                subject.model.end(turn, end);
                holds.incrementAndGet();
            }
        }
    }

    @Override
    public void close() {
        child.close();
    }

    @Override
    public String toString() {
        return "the released client has held " + subject.name + " " + holds + " times";
    }
}
