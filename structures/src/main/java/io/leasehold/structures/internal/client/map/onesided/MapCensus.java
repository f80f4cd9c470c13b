package io.leasehold.structures.internal.client.map.onesided;

import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.structures.internal.client.map.state.MapContext;
import io.leasehold.structures.internal.memory.Access;
import io.leasehold.structures.internal.memory.Census;
import io.leasehold.structures.internal.memory.StaleAccess;
import io.leasehold.structures.internal.retry.RetryBudget;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Counts the committed slots of a map, for a comparison with its `SizeCounters`. Not thread-safe.
public final class MapCensus implements Census {
    /// One walk could meet a key that comes and goes in another state than the reads of the counters before and after it.
    private static final int WALKS = 4;

    private final MapContext<?, ?> context;
    private final SubtableReader subtable;

    public MapCensus(MapContext<?, ?> context) {
        this.context = context;
        subtable = new SubtableReader(context);
    }

    @Override
    public @Nullable Tally take() {
        List<Long> counters = retrying(context.counters()::words);
        Tally tally = null;
        for (int walk = 0; walk < WALKS; walk++) {
            long entries = 0;
            long cursor = 0;
            do {
                long suffix = SubtableReader.suffix(cursor);
                entries += retrying(access -> entriesAt(access, suffix));
                // On a busy map, this ends the walk before it has cost much.
                if (!retrying(context.counters()::words).equals(counters)) {
                    return null;
                }
                cursor = subtable.behind(cursor);
            } while (cursor != 0);
            if (tally != null && tally.entries() != entries) {
                return null;
            }
            tally = new Tally(counters, entries);
        }
        return tally;
    }

    private long entriesAt(Access access, long suffix) {
        subtable.read(access, suffix, context.budget("recount"));
        return IntStream.range(0, subtable.words().length).filter(subtable::isEntry).count();
    }

    @Override
    public void correct(Tally tally) {
        long first = tally.counters().getFirst();
        boolean _ = retrying(access -> context.counters().swapFirst(access, first, first - tally.excess()));
    }

    private <T> T retrying(Function<Access, T> step) {
        RetryBudget budget = context.budget("recount");
        while (true) {
            try (Access access = context.memory().access()) {
                return step.apply(access);
            } catch (StaleAccess | OutcomeUnknownException e) {
                budget.retry("count", e);
            }
        }
    }
}
