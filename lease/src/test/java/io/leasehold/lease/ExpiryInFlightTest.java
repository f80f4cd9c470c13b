package io.leasehold.lease;

import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Hostility;
import io.leasehold.rdma.Link;
import io.leasehold.rdma.RdmaDevice;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/// Leases expire while their requests are in flight on a fabric that delays every WRITE between packets and replays every READ.
@ParameterizedClass(name = "reliable fence: {0}")
@ValueSource(booleans = {true, false})
@Timeout(120)
final class ExpiryInFlightTest {
    private static final int BYTES = 8192;
    private static final int REFUSALS = 12;
    private static final Duration SHORT = Duration.ofMillis(15);
    private static final DeviceOptions LOCAL = DeviceOptions.soft().withLinks(Link.LOCAL);

    private final MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(4 << 20)
            .withDevice(LOCAL.withHostility(new Hostility(1, 0, 1, 4_000, 0, 0))));
    private final RdmaDevice device = RdmaDevice.open(LOCAL);
    private final Session session;
    private final RemoteAddress memory;
    private final Lease lasting;

    ExpiryInFlightTest(boolean hasReliableFence) {
        session = Session.connect(hasReliableFence ? device : AlteredDevice.withoutFence(device), node.address(),
                SessionOptions.defaults());
        memory = session.allocate(BYTES);
        lasting = session.acquire(request(Duration.ofSeconds(30)).autoExtended());
    }

    @AfterEach
    void close() {
        session.close();
        device.close();
        node.close();
    }

    private LeaseRequest request(Duration term) {
        return LeaseRequest.of(memory, BYTES, EnumSet.allOf(AccessRight.class), LeaseMode.UNCHECKED, term);
    }

    private long word(long offset) {
        return lasting.fetchAndAdd(offset, 0);
    }

    @Test
    void aReadDoesNotSeeLaterChangesOfItsBatch() {
        try (Batch batch = session.batch()) {
            int first = batch.read(lasting, 0, Long.BYTES);
            batch.write(lasting, 0, MemorySegment.ofArray(new long[] {7}));
            int second = batch.read(lasting, 0, Long.BYTES);
            batch.compareAndSwap(lasting, 0, 7, 8);
            batch.execute();
            assertThat(List.of(batch.data(first).get(JAVA_LONG, 0), batch.data(second).get(JAVA_LONG, 0), word(0)))
                    .containsExactly(0L, 7L, 8L);
        }
    }

    @Test
    void anAdditionSucceedsOnce_whenAnotherCallersReadBeforeItIsRefused() {
        long additions = 0;
        while (session.counts().recoveries() < REFUSALS) {
            try (Lease expiring = session.acquire(request(SHORT)); Batch batch = session.batch()) {
                while (true) {
                    batch.read(expiring, 0, Long.BYTES);
                    batch.post();
                    assertThat(lasting.fetchAndAdd(0, 1)).isEqualTo(additions++);
                    batch.await();
                    batch.reset();
                }
            } catch (LeaseExpiredException | AccessDeniedException e) {
                assertThat(word(0)).isEqualTo(additions);
            }
        }
    }

    @Test
    void aPartialWriteIsReportedAsUnknown() {
        long[] words = new long[BYTES / Long.BYTES];
        boolean partial = false;
        while (!partial) {
            Arrays.fill(words, words[0] + 1);
            try (Lease expiring = session.acquire(request(SHORT))) {
                while (true) {
                    expiring.write(0, MemorySegment.ofArray(words));
                    Arrays.fill(words, words[0] + 1);
                }
            } catch (LeaseExpiredException | AccessDeniedException e) {
                assertThat(word(0)).as("the first word after %s", e).isNotEqualTo(words[0]);
            } catch (OutcomeUnknownException e) {
                partial = word(0) == words[0] && word(BYTES - Long.BYTES) != words[0];
            }
        }
    }

    @Test
    void aSessionWorks_whenItsTimeoutsExceedTheRangeOfNanoseconds() {
        Duration forever = Duration.ofSeconds(Long.MAX_VALUE);
        try (Session patient = Session.connect(node.address(), SessionOptions.defaults().withDevice(LOCAL).withTimeouts(forever, forever));
                Lease lease = patient.acquireWrite(patient.allocate(64), 64, Duration.ofSeconds(30))) {
            long[] word = {0};
            lease.write(0, MemorySegment.ofArray(new long[] {7}));
            lease.read(0, MemorySegment.ofArray(word));
            assertThat(word).containsExactly(7);
        }
    }
}
