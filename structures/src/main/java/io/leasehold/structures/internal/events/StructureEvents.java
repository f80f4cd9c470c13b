package io.leasehold.structures.internal.events;

import java.util.function.Supplier;
import jdk.jfr.Category;
import jdk.jfr.Description;
import jdk.jfr.Event;
import jdk.jfr.FlightRecorder;
import jdk.jfr.Label;
import jdk.jfr.Name;
import jdk.jfr.StackTrace;
import org.jspecify.annotations.Nullable;

/// What structures tell the JDK's flight recorder: that they grow, shrink and move on. While nobody records, telling is one look at
/// a flag. Who makes the first event of a process loads the recorder, for a quarter of a second of processor time: so none is made
/// before somebody else has started it.
public final class StructureEvents {
    private StructureEvents() {
    }

    /// Only looked at: an event that nobody wants is not made.
    private static final class Sample {
        static final SegmentTurn SEGMENT_TURN = new SegmentTurn();
    }

    /// A client begins to split or to merge; `null` if nobody wants to know.
    public static <E extends Event> @Nullable E begun(Supplier<E> kind) {
        if (!FlightRecorder.isInitialized()) {
            return null;
        }
        E event = kind.get();
        event.begin();
        return event;
    }

    /// A client has split a subtable.
    public static void split(@Nullable Split event, String map, int depth, int entries) {
        if (event != null) {
            event.map = map;
            event.depth = depth;
            event.entries = entries;
            event.commit();
        }
    }

    /// A client has merged two subtables.
    public static void merged(@Nullable Merge event, String map, int depth) {
        if (event != null) {
            event.map = map;
            event.depth = depth;
            event.commit();
        }
    }

    /// A client has moved a pointer of a queue's root to the segment with this serial.
    public static void turned(long root, String pointer, long serial) {
        if (FlightRecorder.isInitialized() && Sample.SEGMENT_TURN.isEnabled()) {
            SegmentTurn event = new SegmentTurn();
            event.root = root;
            event.pointer = pointer;
            event.serial = serial;
            event.commit();
        }
    }

    @Name("io.leasehold.MapSplit")
    @Label("Map Split")
    @Category({"Leasehold", "Structures"})
    @Description("A client has split a subtable of a map")
    @StackTrace(false)
    public static final class Split extends Event {
        @Label("Map") String map = "";
        @Label("Depth") @Description("Of the subtable that was split") int depth;
        @Label("Entries") int entries;
    }

    @Name("io.leasehold.MapMerge")
    @Label("Map Merge")
    @Category({"Leasehold", "Structures"})
    @Description("A client has merged two subtables of a map")
    @StackTrace(false)
    public static final class Merge extends Event {
        @Label("Map") String map = "";
        @Label("Depth") @Description("Of the subtables that were merged") int depth;
    }

    @Name("io.leasehold.QueueSegmentTurn")
    @Label("Queue Segment Turn")
    @Category({"Leasehold", "Structures"})
    @Description("A client has moved a pointer of a queue to the next segment: head, where to take, tail, where to put, or first, "
            + "what is not freed yet")
    @StackTrace(false)
    static final class SegmentTurn extends Event {
        @Label("Root") @Description("Address of the queue's root") long root;
        @Label("Pointer") String pointer = "";
        @Label("Serial") @Description("Of the segment that it leads to") long serial;
    }
}
