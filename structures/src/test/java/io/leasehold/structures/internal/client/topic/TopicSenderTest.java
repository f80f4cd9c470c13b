package io.leasehold.structures.internal.client.topic;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Longs;
import com.google.common.reflect.Reflection;
import io.leasehold.lease.CapacityException;
import io.leasehold.structures.internal.client.cluster.MachineStore;
import io.leasehold.structures.internal.client.handle.Share;
import io.leasehold.structures.internal.retry.Pacing;
import io.leasehold.structures.internal.retry.SystemSources;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A publisher at a node that takes its time to say that it is full.
final class TopicSenderTest {
    private final AtomicLong nanos = new AtomicLong();
    private final Pacing pacing = new SystemSources(nanos::get, new Random(0));
    private final List<Long> allowedMillis = new ArrayList<>();

    @ParameterizedTest
    @CsvSource({"7000, 3000", "10000, 1500"})
    void theRequestThatMakesRoomGetsWhatIsLeftOfTheTimeout_orOneAttempt(long spentMillis, long leftMillis) {
        MachineStore store = Reflection.newProxy(MachineStore.class, (_, method, _) -> switch (method.getName()) {
            case "name" -> "news";
            case "pacing" -> pacing;
            case "timeout" -> TimeLimit.DEFAULT;
            case "begin" -> TimeLimit.DEFAULT.start(pacing, "publishing");
            case "apply" -> respond(spentMillis);
            default -> throw new UnsupportedOperationException(method.getName());
        });

        assertThat(new TopicSender(Share.sole("news", store), InstantSource.system()).publish(List.of(new byte[1]))).isEqualTo(9);
        assertThat(allowedMillis).containsExactly(10_000L, leftMillis);
    }

    private byte[] respond(long spentMillis) {
        allowedMillis.add(TimeLimit.DEFAULT.allowed().toMillis());
        if (allowedMillis.size() == 1) {
            nanos.addAndGet(Duration.ofMillis(spentMillis).toNanos());
            throw CapacityException.of("the node is full");
        }
        return Longs.toByteArray(9);
    }
}
