package io.leasehold.trials.soak;

import static io.leasehold.trials.soak.Response.Outcome.ACKNOWLEDGED;
import static io.leasehold.trials.soak.Response.Outcome.FULL;
import static io.leasehold.trials.soak.Response.Outcome.UNKNOWN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.leasehold.trials.driver.Payload;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/// The soak's checker allows what may have happened, and nothing else.
final class LedgerTest {
    private static final Response IN_DOUBT = new Response(UNKNOWN, "");

    private final KeyLedger key = new KeyLedger();

    private static Response result(long number) {
        return Response.of(OptionalLong.of(number));
    }

    private long write(Response.Outcome outcome) {
        long version = key.beginWrite(Payload.BYTES_MIN);
        key.endWrite(version, outcome);
        return version;
    }

    private boolean mayRead(long version) {
        return key.beginRead().end(result(version)).isEmpty();
    }

    @Test
    void onlyAReadThatOverlapsAWriteMayReturnTheOlderVersion() {
        long older = write(ACKNOWLEDGED);
        KeyLedger.Read overlapping = key.beginRead();
        write(ACKNOWLEDGED);
        assertTrue(overlapping.end(result(older)).isEmpty());
        assertFalse(mayRead(older));
        assertTrue(key.beginRead().end(Response.of(OptionalLong.empty())).isPresent());
    }

    @Test
    void aWriteInDoubtStaysOnceItWasRead_andARefusedOneIsNeverRead() {
        long older = write(ACKNOWLEDGED);
        long inDoubt = write(UNKNOWN);
        assertFalse(mayRead(write(FULL)));
        assertTrue(mayRead(older));
        assertTrue(mayRead(inDoubt));
        assertFalse(mayRead(older));
    }

    @Test
    void aMergeCountsOnce() {
        CounterLedger counter = new CounterLedger();
        counter.incremented(IN_DOUBT);
        assertTrue(counter.incremented(result(2)).isEmpty());
        assertTrue(counter.incremented(result(4)).orElseThrow().contains("applied twice"));
        assertTrue(counter.incremented(result(4)).orElseThrow().contains("lost"));
    }

    @Test
    void anElementIsOwedUntilItIsConsumed_andIsConsumedOnce() {
        QueueLedger queue = new QueueLedger();
        queue.endPut(queue.beginPut(Payload.BYTES_MIN), UNKNOWN);
        long element = queue.beginPut(Payload.BYTES_MIN);
        queue.endPut(element, ACKNOWLEDGED);
        queue.beginAcknowledge(element);
        queue.endAcknowledge(element, result(0));
        assertEquals(List.of(element), queue.owed());
        queue.beginAcknowledge(element);
        assertTrue(queue.endAcknowledge(element, result(1)).isEmpty());
        assertEquals(List.of(), queue.owed());
        queue.beginAcknowledge(element);
        assertTrue(queue.endAcknowledge(element, result(1)).isPresent());
    }

    @Test
    void aDamagedOrForeignValueIsRefused() {
        byte[] value = Payload.of(1, 7, 100);
        assertEquals(7, Payload.version(1, value));
        assertThrows(IllegalStateException.class, () -> Payload.version(2, value));
        value[99]++;
        assertThrows(IllegalStateException.class, () -> Payload.version(1, value));
    }
}
