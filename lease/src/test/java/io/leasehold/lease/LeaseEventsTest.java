package io.leasehold.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import io.leasehold.lease.internal.client.data.WorkChain.Kind;
import io.leasehold.lease.internal.protocol.ControlMessage;
import io.leasehold.lease.internal.settings.LeaseEvents;
import io.leasehold.testkit.Await;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// What leases tell the flight recorder, at a real node.
@Timeout(120)
final class LeaseEventsTest {
    private static final Duration LONG = Duration.ofSeconds(30);

    @TempDir
    private Path directory;

    /// What is recorded while `work` runs.
    private List<RecordedEvent> record(Runnable work) throws IOException {
        try (Recording recording = new Recording()) {
            for (String name : List.of("LeaseGrant", "LeaseExtend", "LeaseExpire", "LeaseRefuse", "Recovery")) {
                recording.enable("io.leasehold." + name);
            }
            recording.start();
            work.run();
            recording.stop();
            Path file = directory.resolve("recording.jfr");
            recording.dump(file);
            return RecordingFile.readAllEvents(file);
        }
    }

    private static List<RecordedEvent> named(List<RecordedEvent> events, String name) {
        // A recording keeps the order of each thread's events only.
        return events.stream().filter(event -> event.getEventType().getName().equals("io.leasehold." + name))
                .sorted(Comparator.comparing(RecordedEvent::getStartTime)).toList();
    }

    @Test
    void grantsExtensionsExpiriesAndRefusalsAreRecorded() throws IOException {
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(16 << 20).withNode(7));
                Session session = Session.connect(node.address(), SessionOptions.defaults().withPrincipal("p"))) {
            RemoteAddress at = session.allocate(4096);
            List<RecordedEvent> events = record(() -> {
                Lease held = session.acquireWrite(at, 64, LONG);
                held.extend(Duration.ofSeconds(1));
                assertThatThrownBy(() -> session.acquire(LeaseRequest.write(at, 64, LONG).withPatience(Duration.ZERO)))
                        .isInstanceOf(LeaseConflictException.class);
                held.close();
                session.acquireWrite(at, 128, Duration.ofMillis(20));
                Await.until(LONG, "the node has ended it", () -> node.report().activity().expiries() == 1);
            });
            assertThat(named(events, "LeaseGrant")).hasSize(2).first().satisfies(grant -> {
                assertThat(grant.getInt("node")).isEqualTo(7);
                assertThat(grant.getString("principal")).isEqualTo("p");
                assertThat(grant.getLong("offset")).isEqualTo(at.offset());
                assertThat(grant.getLong("lengthBytes")).isEqualTo(64);
                assertThat(grant.getString("mode")).isEqualTo("EXCLUSIVE");
                assertThat(grant.getDuration("termNanos")).isEqualTo(LONG);
            });
            long first = named(events, "LeaseGrant").getFirst().getLong("lease");
            assertThat(named(events, "LeaseExtend")).singleElement().satisfies(extend -> {
                assertThat(extend.getLong("lease")).isEqualTo(first);
                assertThat(extend.getDuration("remainingNanos")).isBetween(Duration.ofSeconds(1), LONG.plusSeconds(1));
            });
            assertThat(named(events, "LeaseRefuse")).singleElement()
                    .satisfies(refuse -> assertThat(refuse.getString("reason")).isEqualTo("CONFLICT"));
            assertThat(named(events, "LeaseExpire")).singleElement()
                    .satisfies(expire -> assertThat(expire.getLong("lease")).isGreaterThan(first));
            assertThat(named(events, "Recovery")).isEmpty();
        }
    }

    @Test
    void aRecoveryIsRecordedWithItsTime() throws IOException {
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(16 << 20));
                Session session = Session.connect(node.address(), SessionOptions.defaults())) {
            RemoteAddress at = session.allocate(4096);
            Lease lease = session.acquireWrite(at, 64, LONG);
            List<RecordedEvent> events = record(() -> {
                long outside = session.core().remote(at.offset() + 64);
                assertThatThrownBy(() -> session.core().operations().atomic(Kind.FETCH_AND_ADD, lease.held, outside, 1, 0))
                        .isInstanceOf(AccessDeniedException.class);
                assertThat(lease.fetchAndAdd(0, 1)).isZero();
                // It has told before the next operation could be carried out, or just after.
                Await.until(LONG, "the recovery has ended", () -> !session.core().recovery().isBusy());
            });
            assertThat(named(events, "Recovery")).singleElement().satisfies(recovery -> {
                assertThat(recovery.getInt("generation")).isEqualTo(2);
                assertThat(recovery.getBoolean("succeeded")).isTrue();
                assertThat(recovery.getDuration()).isPositive();
            });
            assertThat(node.report().activity().recoveries()).isEqualTo(1);
        }
    }

    @Test
    @Tag("optimised")
    void tellingAllocatesNothingWhileNobodyRecords() {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        // The first calls load classes, which allocates.
        LeaseEvents.extended(0, 0, 0);
        LeaseEvents.refused(0, ControlMessage.Reason.CONFLICT, "");
        long thread = Thread.currentThread().threadId();
        long before = threads.getThreadAllocatedBytes(thread);
        for (int i = 0; i < 10_000; i++) {
            LeaseEvents.extended(1, i, i);
            LeaseEvents.refused(1, ControlMessage.Reason.CONFLICT, "");
        }
        // To ask costs a little itself; one event each would be hundreds of thousands.
        assertThat(threads.getThreadAllocatedBytes(thread) - before).isLessThan(10_000);
    }
}
