package io.leasehold.replication.state;

import io.leasehold.structures.internal.replicated.protocol.Answer;
import io.leasehold.structures.internal.replicated.protocol.Edit;
import io.leasehold.structures.internal.replicated.protocol.Operation;
import io.leasehold.structures.internal.replicated.protocol.Row;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A map, or one partition of it.
final class HeldMap extends HeldTable {
    /// An entry removes at most so many expired keys, so that a wave of them does not hold up writes.
    private static final int EXPIRED_MAX = 1024;

    private final NavigableSet<Expiry> expiries = new TreeSet<>(Comparator.comparingLong(Expiry::micros).thenComparing(Expiry::key));
    private long count;

    private record Expiry(long micros, Rows.Key key) {
    }

    HeldMap(Entry.Attach origin, Tables tables) {
        super(origin, tables);
    }

    @Override
    long dueMicros() {
        return expiries.isEmpty() ? Long.MAX_VALUE : expiries.getFirst().micros;
    }

    @Override
    void expire(Moment now) {
        for (int i = 0; i < EXPIRED_MAX && dueMicros() <= now.timeMicros; i++) {
            set(expiries.getFirst().key.bytes(), null);
        }
    }

    @Override
    Answer execute(Operation operation, Moment now) {
        return switch (operation) {
            case Operation.Edits(List<Edit> edits) -> edit(edits, now);
            case Operation.Count _ -> new Answer.Value(count);
            default -> misfit(operation);
        };
    }

    private Answer edit(List<Edit> edits, Moment now) {
        List<Answer.Outcome> outcomes = new ArrayList<>(edits.size());
        long answerBytes = 0;
        for (Edit edit : edits) {
            byte[] row = live(edit.key(), now);
            answerBytes += row != null && edit.wantsValue() ? row.length : 0;
            if (answerBytes > Operation.BATCH_BYTES && !outcomes.isEmpty()) {
                break;
            }
            boolean isMet = edit.isMetBy(row == null ? null : Row.value(row));
            if (isMet && edit.action() != Edit.Action.KEEP) {
                byte[] next = edit.action() == Edit.Action.REMOVE ? null
                        : Row.of(edit.lifeMicros() == 0 ? 0 : now.timeMicros + edit.lifeMicros(), edit.value());
                if (!now.reserve(Rows.bytesOf(edit.key(), next) - Rows.bytesOf(edit.key(), row))) {
                    return outcomes.isEmpty() ? new Answer.Full() : new Answer.Edited(outcomes);
                }
                set(edit.key(), next);
            }
            outcomes.add(new Answer.Outcome(row != null, isMet, row != null && edit.wantsValue() ? Row.copyOfValue(row) : Edit.NOTHING));
        }
        return new Answer.Edited(outcomes);
    }

    /// An entry that is found expired is removed, so that no one-sided read returns it afterwards.
    private byte @Nullable [] live(byte[] key, Moment now) {
        byte[] row = rows.get(key);
        if (row != null && Row.isDue(row, now.timeMicros)) {
            set(key, null);
            return null;
        }
        return row;
    }

    private void set(byte[] key, byte @Nullable [] row) {
        byte[] old = rows.get(key);
        if (old != null) {
            count--;
            expiries.remove(new Expiry(Row.expiryMicros(old), new Rows.Key(key)));
        }
        if (row != null) {
            index(key, row);
        }
        rows.set(key, row);
    }

    private void index(byte[] key, byte[] row) {
        count++;
        if (Row.expiryMicros(row) != 0) {
            expiries.add(new Expiry(Row.expiryMicros(row), new Rows.Key(key)));
        }
    }

    @Override
    void load(Supplier<byte[]> records) {
        rows.load(records, this::index);
    }
}
