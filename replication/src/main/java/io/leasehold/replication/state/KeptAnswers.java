package io.leasehold.replication.state;

import io.leasehold.structures.internal.replicated.protocol.Answer;
import io.leasehold.structures.internal.replicated.protocol.Command;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import io.leasehold.structures.internal.replicated.protocol.Encoder;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The answer to the last command of each lane, so that a retry gets it instead of running again. Not thread-safe.
///
/// It forgets old lanes. A command of an unknown lane runs only if its client has seen a later time than any forgotten answer has, for
/// only then can it not have run before. The limits below decide what the log means, and so belong to its format.
final class KeptAnswers {
    private static final long AGE_MICROS_MAX = TimeUnit.MINUTES.toMicros(10);
    private static final long BYTES_MAX = 96 << 20;
    /// What a lane counts besides its answer, which bounds their number at about 100,000.
    private static final int LANE_BYTES = 1 << 10;

    /// The oldest first.
    private final SequencedMap<UUID, Kept> byLane = new LinkedHashMap<>();
    private long bytes;
    private long forgottenMicros = -1;

    @SuppressWarnings("ArrayRecordComponent") // It is not copied, and no code compares these.
    private record Kept(UUID lane, long sequence, long timeMicros, byte[] answer) {
        /// The text of a failure may differ between replicas, which must all forget the same lanes.
        long bytes() {
            return (long) LANE_BYTES + (answer[0] == Answer.Failed.CODE ? 0 : answer.length);
        }
    }

    /// What to answer instead of running `command`; `null` if it is to run.
    @Nullable Answer instead(Command command) {
        Kept last = byLane.get(command.lane());
        if (last == null) {
            return command.seenMicros() <= forgottenMicros ? new Answer.Forgotten() : null;
        }
        if (command.sequence() > last.sequence) {
            return null;
        }
        // The client has given an earlier command up, and waits for it no more.
        return command.sequence() == last.sequence ? Decoder.read(last.answer, Answer::decode) : new Answer.Forgotten();
    }

    /// What `command` has been answered; `null` if it has not run, or is forgotten.
    @Nullable Answer answerTo(Command command) {
        Answer earlier = command.sequence() == 0 ? null : instead(command);
        return earlier instanceof Answer.Forgotten ? null : earlier;
    }

    void keep(Command command, Answer answer, long timeMicros) {
        Encoder out = new Encoder();
        answer.encode(out);
        put(new Kept(command.lane(), command.sequence(), timeMicros, out.toBytes()));
    }

    private void put(Kept kept) {
        Kept replaced = byLane.putLast(kept.lane, kept);
        bytes += kept.bytes() - (replaced == null ? 0 : replaced.bytes());
    }

    /// Whether it has never kept an answer.
    boolean isUnused() {
        return byLane.isEmpty() && forgottenMicros < 0;
    }

    /// When the oldest answer is due to be forgotten.
    long dueMicros() {
        return byLane.isEmpty() ? Long.MAX_VALUE : byLane.firstEntry().getValue().timeMicros + AGE_MICROS_MAX + 1;
    }

    void forgetOld(long timeMicros) {
        while (!byLane.isEmpty() && (bytes > BYTES_MAX || timeMicros - byLane.firstEntry().getValue().timeMicros > AGE_MICROS_MAX)) {
            Kept oldest = byLane.pollFirstEntry().getValue();
            bytes -= oldest.bytes();
            forgottenMicros = oldest.timeMicros;
        }
    }

    Image capture() {
        List<Kept> all = List.copyOf(byLane.values());
        byte[] header = new Encoder().i64(forgottenMicros).i32(all.size()).toBytes();
        return records -> {
            records.accept(header);
            all.forEach(kept -> records.accept(new Encoder().i64(kept.lane.getMostSignificantBits())
                    .i64(kept.lane.getLeastSignificantBits()).i64(kept.sequence).i64(kept.timeMicros).bytes(kept.answer).toBytes()));
        };
    }

    void load(byte[] header, Supplier<byte[]> records) {
        int count = Decoder.read(header, in -> {
            forgottenMicros = in.i64();
            return in.i32();
        });
        for (int i = 0; i < count; i++) {
            put(Decoder.read(records.get(), in -> new Kept(new UUID(in.i64(), in.i64()), in.i64(), in.i64(), in.bytes())));
        }
    }
}
