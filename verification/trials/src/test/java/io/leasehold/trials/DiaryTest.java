package io.leasehold.trials;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testkit.history.Operation;
import io.leasehold.trials.Note.Event;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/// What clients did is judged when all have said that they rest, and how long they waited by how many were struck.
final class DiaryTest {
    private final Disturbances disturbances = new Disturbances();
    private final Diary diary = new Diary(0, disturbances);

    private long nanos = 1000;

    private void hear(Event... events) throws IOException {
        ByteArrayOutputStream notes = new ByteArrayOutputStream();
        for (Event event : events) {
            new Note(event, 0, Operation.Kind.DEQUEUE, Note.FIFO, 0, 0, 0, nanos, 0).writeTo(notes);
        }
        diary.read(new ByteArrayInputStream(notes.toByteArray()));
    }

    /// Who takes over from one that was struck may be struck as well, and then others wait twice.
    @Test
    void aStallIsSharedAmongThoseWhoWereStruck() throws IOException {
        diary.expectWork();
        hear(Event.WORKS, Event.CALLED);
        assertThat(diary.hasGoneOnSince(nanos)).isTrue();
        assertThat(diary.hasGoneOnSince(nanos + 1)).isFalse();
        disturbances.strike();
        disturbances.strike();
        nanos += 600;
        hear(Event.ANSWERED);
        assertThat(diary.hasGoneOnSince(nanos)).isTrue();
        assertThat(diary.longestStallNanos()).isEqualTo(300);
        disturbances.overcome();
        hear(Event.CALLED);
        nanos += 400;
        hear(Event.ANSWERED);
        assertThat(diary.longestStallNanos()).isEqualTo(400);
    }

    /// What a client did that was started last was missing: it was taken to rest before it had begun.
    @Test
    void whoWasToldToWorkDoesNotRestBeforeItHasBegun() throws IOException {
        assertThat(diary.rests()).isTrue();
        diary.expectWork();
        assertThat(diary.rests()).isFalse();
        assertThat(diary.works()).isFalse();
        hear(Event.WORKS, Event.CALLED, Event.ANSWERED);
        assertThat(diary.works()).isTrue();
        assertThat(diary.rests()).isFalse();
        hear(Event.RESTS);
        assertThat(diary.rests()).isTrue();
        assertThat(diary.works()).isFalse();
        assertThat(diary.takeOperations()).hasSize(1);
    }
}
