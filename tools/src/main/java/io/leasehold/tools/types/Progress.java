package io.leasehold.tools.types;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Counts what a dump or a restore has done, and reports that every two seconds. Not thread-safe.
public final class Progress {
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Consumer<String> report;
    private final LongSupplier clock;
    private final List<Item.Gap> gaps = new ArrayList<>();
    private long reportedNanos;
    private String current = "";
    private long structures;
    private long items;
    private long expired;

    public Progress(Consumer<String> report, LongSupplier clock) {
        this.report = report;
        this.clock = clock;
        reportedNanos = clock.getAsLong();
    }

    public void count(Item item) {
        if (item instanceof Item.Structure structure) {
            current = "in " + structure;
            structures++;
        } else if (item instanceof Item.Gap gap) {
            gaps.add(gap);
            warn("the dump lacks " + gap.detail());
        } else {
            items++;
        }
        tick(current);
    }

    /// Reports what is going on, if that is due.
    public void tick(String activity) {
        if (clock.getAsLong() - reportedNanos >= INTERVAL_NANOS) {
            reportedNanos = clock.getAsLong();
            report.accept(summary() + " so far, now " + activity);
        }
    }

    void countExpired() {
        expired++;
    }

    public void warn(String text) {
        report.accept(text);
    }

    public long structures() {
        return structures;
    }

    /// The entries, elements, counters and pieces of memory.
    public long items() {
        return items;
    }

    /// The entries that were not restored, because their time had passed.
    public long expired() {
        return expired;
    }

    public List<Item.Gap> gaps() {
        return List.copyOf(gaps);
    }

    private static String counted(long count, String noun) {
        return String.format(Locale.ROOT, "%,d %s%s", count, noun, count == 1 ? "" : "s");
    }

    public String summary() {
        return counted(structures, "structure") + " with " + counted(items, "item")
                + (expired == 0 ? "" : String.format(Locale.ROOT, ", of which %,d had expired", expired));
    }
}
