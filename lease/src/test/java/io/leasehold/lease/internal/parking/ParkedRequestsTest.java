package io.leasehold.lease.internal.parking;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.internal.parking.ParkedRequests.Parked;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class ParkedRequestsTest {
    private final ParkedRequests<String, Integer, String> parked = new ParkedRequests<>();

    private CompletableFuture<String> park(int request, String... keys) {
        return parked.park(request, List.of(keys), Long.MAX_VALUE, "late");
    }

    @Test
    void requestsWaitInTheOrderOfTheirArrival_andACompletedOneLeavesAllItsKeys() {
        CompletableFuture<String> first = park(1, "a", "b");
        CompletableFuture<String> second = park(2, "a");
        assertThat(parked.under("a")).extracting(Parked::request).containsExactly(1, 2);

        parked.under("b").getFirst().response().complete("changed");

        assertThat(first).isCompletedWithValue("changed");
        assertThat(parked.under("a")).extracting(Parked::response).containsExactly(second);
        assertThat(parked.under("b")).isEmpty();
        second.cancel(false);
        assertThat(parked.isEmpty()).isTrue();
    }

    @Test
    void aChangeLearnsThatItHasLostAgainstACancellation() {
        CompletableFuture<String> response = park(1, "a");
        Parked<Integer, String> found = parked.under("a").getFirst();

        response.cancel(false);

        assertThat(found.response().complete("granted")).isFalse();
    }

    @Test
    void aRequestEndsAtItsDeadline() {
        assertThat(parked.park(1, List.of("a"), 1, "late").join()).isEqualTo("late");
    }
}
