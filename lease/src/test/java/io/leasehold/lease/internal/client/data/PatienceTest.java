package io.leasehold.lease.internal.client.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class PatienceTest {
    private final Patience patience = new Patience();

    @Test
    void lastsForTwiceAsLongAsItTook() {
        exhaust();
        patience.paid(3_000);
        assertThat(patience.nanos()).isEqualTo(6_000);
        patience.paid(1_000);
        assertThat(patience.nanos()).as("after an answer that came sooner").isEqualTo(6_000);
        patience.paid(Patience.NANOS_MAX);
        assertThat(patience.nanos()).isEqualTo(Patience.NANOS_MAX);
    }

    @Test
    void isTriedNowAndThenWhereItIsInVain() {
        exhaust();
        long[] most = IntStream.range(0, Patience.TRIALS).mapToLong(_ -> patience.nanos()).sorted().toArray();
        assertThat(most[Patience.TRIALS - 1]).isEqualTo(Patience.NANOS_MAX);
        assertThat(most[Patience.TRIALS - 2]).as("all other times").isZero();
    }

    private void exhaust() {
        for (int i = 0; i < 100; i++) {
            patience.wasInVain();
        }
    }
}
