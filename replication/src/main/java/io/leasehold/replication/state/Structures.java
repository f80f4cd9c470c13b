package io.leasehold.replication.state;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.leasehold.replication.objects.ObjectHost;
import io.leasehold.structures.internal.replicated.protocol.Answer;
import io.leasehold.structures.internal.replicated.protocol.Command;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import io.leasehold.structures.internal.replicated.protocol.Encoder;
import io.leasehold.structures.internal.replicated.protocol.Operation;
import io.leasehold.structures.internal.replicated.protocol.Spec;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The structures of a group, by their slots. Only the applier changes them, and other threads may use the public methods.
public final class Structures extends Contents {
    /// What an empty structure takes of the node: its root, its first subtable and its first chunks.
    private static final long EMPTY_BYTES = 64 << 10;
    /// What it takes of the Java heap, with the handle of its table.
    private static final long STRUCTURE_HEAP_BYTES = 24 << 10;

    private final Tables tables;
    private final ObjectHost host;
    /// In the order of the slots, so that all replicas expire alike.
    private final Map<Integer, Held> bySlot = new ConcurrentSkipListMap<>();
    private final RangeSet<Integer> dropped = TreeRangeSet.create();
    private final Set<Held> touched = new LinkedHashSet<>();
    /// The structure that [#touch] has found last in this entry.
    private @Nullable Held latest;
    /// No structure has anything due before this.
    private volatile long dueMicros = Long.MAX_VALUE;
    private long count;

    public Structures(Tables tables, ObjectHost host) {
        this.tables = tables;
        this.host = host;
    }

    public @Nullable Held find(int slot) {
        return bySlot.get(slot);
    }

    boolean isDropped(int slot) {
        return dropped.contains(slot);
    }

    public Set<Integer> slots() {
        return Set.copyOf(bySlot.keySet());
    }

    public List<HeldObject> objects() {
        return bySlot.values().stream().filter(HeldObject.class::isInstance).map(HeldObject.class::cast).toList();
    }

    public boolean hasSuspendedObject() {
        return objects().stream().anyMatch(object -> object.suspension() != null);
    }

    /// When an entry should next be appended, even an empty one, so that keys expire and claims lapse.
    public long dueMicros() {
        return dueMicros;
    }

    public long storedBytes() {
        return bySlot.values().stream().mapToLong(held -> EMPTY_BYTES + held.storedBytes()).sum();
    }

    @Override
    long bookkeepingBytes() {
        return count * STRUCTURE_HEAP_BYTES;
    }

    @Override
    void advance(Moment now) {
        if (now.forgetsEarly()) {
            objects().forEach(object -> object.forgetSpare(now.timeMicros));
        }
        if (dueMicros <= now.timeMicros) {
            for (Held held : bySlot.values()) {
                if (held.dueMicros() <= now.timeMicros) {
                    held.expire(now);
                    touched.add(held);
                }
            }
            findDue();
        }
    }

    private void findDue() {
        dueMicros = bySlot.values().stream().mapToLong(Held::dueMicros).min().orElse(Long.MAX_VALUE);
    }

    @Override
    void attach(Entry.Attach attach, Moment now) {
        if (!bySlot.containsKey(attach.slot()) && !dropped.contains(attach.slot()) && now.reserve(EMPTY_BYTES)) {
            add(attach);
        }
    }

    private Held add(Entry.Attach attach) {
        Held held = Held.create(attach, tables, host);
        tables.noteGrowth(EMPTY_BYTES);
        bySlot.put(attach.slot(), held);
        count++;
        return held;
    }

    @Override
    void expect(Command command) {
        if (command.operation() instanceof Operation.Edits edits && touch(command.slot()) instanceof HeldMap map) {
            map.expect(edits.edits());
        }
    }

    /// Most items of an entry are for one structure.
    private @Nullable Held touch(int slot) {
        if (latest == null || latest.origin.slot() != slot) {
            latest = bySlot.get(slot);
            if (latest != null) {
                touched.add(latest);
            }
        }
        return latest;
    }

    @Override
    Answer execute(int slot, Operation operation, Moment now) {
        if (operation instanceof Operation.Drop) {
            dropped.add(Range.closedOpen(slot, slot + 1));
            remove(slot);
            return new Answer.Value(0);
        }
        Held held = touch(slot);
        if (held == null) {
            // The leader attaches a structure before its first command, so only a lack of room leaves a slot empty.
            return dropped.contains(slot) ? new Answer.Missing("it was destroyed") : new Answer.Full();
        }
        return operation instanceof Operation.Configure change ? held.configure(change, now) : held.execute(operation, now);
    }

    @Override
    List<Answer> invoke(int slot, List<Command> commands, Moment now) {
        if (bySlot.get(slot) instanceof HeldObject object) {
            touched.add(object);
            return object.invoke(commands, now);
        }
        return super.invoke(slot, commands, now);
    }

    private void remove(int slot) {
        Held held = bySlot.remove(slot);
        if (held != null) {
            touched.remove(held);
            latest = null;
            count--;
            tables.noteGrowth(-EMPTY_BYTES);
            held.destroy();
        }
    }

    @Override
    void flush() {
        for (Held held : touched) {
            held.flush();
            dueMicros = Math.min(dueMicros, held.dueMicros());
        }
        touched.clear();
        latest = null;
    }

    @Override
    Image capture() {
        Encoder header = new Encoder().list(dropped.asRanges(), (out, range) -> out.i32(range.lowerEndpoint()).i32(range.upperEndpoint()))
                .list(bySlot.values(), (out, held) -> held.spec().encode(out.i32(held.origin.slot()).i32(held.origin.seed())));
        return Image.concat(Stream.concat(Stream.of(Image.of(List.of(header.toBytes()))), bySlot.values().stream().map(Held::capture))
                .toList());
    }

    @Override
    void load(Supplier<byte[]> records) {
        Decoder.read(records.get(), in -> {
            dropped.addAll(in.list(each -> Range.closedOpen(each.i32(), each.i32())));
            return in.list(each -> {
                int slot = each.i32();
                int seed = each.i32();
                return new Entry.Attach(slot, Spec.decode(each), seed);
            });
        }).forEach(attach -> add(attach).load(records));
        findDue();
    }

    @Override
    void destroy() {
        slots().forEach(this::remove);
    }
}
