package io.leasehold.structures.internal.client.map.change;

import io.leasehold.structures.Codec;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import io.leasehold.structures.internal.protocol.map.Action;
import io.leasehold.structures.internal.protocol.map.ChangeKind;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.function.ObjIntConsumer;

/// Turns successive changes of one key into a single one, which finds what the first would find and leaves what the last would leave. They
/// all take effect at that instant, in their order. A store may thus run a batch in any order, and a hot key costs one step.
public final class KeyFold<V> {
    private final List<Change<V>> members;
    private final Change<V> step;

    /// @param members have all been [admitted][#admits]
    public KeyFold(Codec<V> codec, List<Change<V>> members) {
        this.members = members;
        Change<V> lastWrite = null;
        boolean reads = false;
        boolean isBlind = members.getFirst().isBlind();
        for (Change<V> member : members) {
            reads |= lastWrite == null && member.readsValue();
            lastWrite = member.writes() ? member : lastWrite;
        }
        if (lastWrite == null) {
            step = Change.undecoding(reads ? ChangeKind.GET : ChangeKind.CONTAINS, codec, null, 0);
        } else if (lastWrite.kind().hasValue()) {
            // A blind write need not tell an entry from one that has expired.
            step = Change.undecoding(isBlind ? ChangeKind.SET : ChangeKind.PUT, codec, lastWrite.value(), lastWrite.lifeNanos())
                    .writing(MemorySegment.ofArray(lastWrite.valueBytes()));
        } else {
            step = Change.undecoding(reads ? ChangeKind.REMOVE : ChangeKind.DELETE, codec, null, 0);
        }
    }

    /// Whether a change can be a member. A write must not depend on the entry, and must have a value that any store would take.
    ///
    /// @param hasEvents whether somebody could miss a write that is overwritten at once
    public static boolean admits(Change<?> change, boolean hasEvents) {
        return switch (change.kind()) {
            case GET, CONTAINS -> !change.isConditional();
            case REMOVE, DELETE -> !hasEvents;
            case PUT, SET -> !hasEvents && change.valueBytes().length <= StructureCalls.ENTRY_BYTES_MAX;
            case PUT_IF_ABSENT, REPLACE, REPLACE_EQUAL, REMOVE_EQUAL -> false;
        };
    }

    /// What the store has to run.
    public Change<V> step() {
        return step;
    }

    /// Gives the members their results, after the step is done.
    ///
    /// @param failures gets the position of each member whose codec has failed
    public void conclude(ObjIntConsumer<RuntimeException> failures) {
        MemorySegment current = step.takePreviousEncoding();
        for (int i = 0; i < members.size(); i++) {
            Change<V> member = members.get(i);
            MemorySegment next = member.kind().hasValue() ? MemorySegment.ofArray(member.valueBytes()) : member.writes() ? null : current;
            try {
                Action _ = current == null ? member.absent() : member.present(current);
                member.done();
            } catch (RuntimeException e) {
                failures.accept(member.writes() ? Change.withoutPrevious(e) : e, i);
            }
            current = next;
        }
    }
}
