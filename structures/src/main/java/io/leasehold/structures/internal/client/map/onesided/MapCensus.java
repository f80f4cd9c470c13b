package io.leasehold.structures.internal.client.map.onesided;

import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.structures.internal.client.map.state.MapContext;
import io.leasehold.structures.internal.format.map.MapRoot;
import io.leasehold.structures.internal.format.map.SlotWord;
import io.leasehold.structures.internal.memory.Access;
import io.leasehold.structures.internal.memory.Census;
import io.leasehold.structures.internal.memory.StaleAccess;
import io.leasehold.structures.internal.retry.RetryBudget;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Counts the committed slots of a map, for a comparison with its `SizeCounters`. A part has the keys of one counter. Not thread-safe.
public final class MapCensus implements Census {
    /// One walk could meet a key that comes and goes in another state than the reads of the counters before and after it.
    private static final int WALKS_MIN = 4;
    /// A small map needs more walks, because few reads of the counters could all miss such a key.
    private static final int READS_MIN = 64;

    private final MapContext<?, ?> context;
    private final SubtableReader subtable;

    public MapCensus(MapContext<?, ?> context) {
        this.context = context;
        subtable = new SubtableReader(context);
    }

    @Override
    public Set<Integer> parts() {
        return IntStream.range(0, MapRoot.COUNTERS).boxed().collect(Collectors.toCollection(HashSet::new));
    }

    @Override
    public List<Tally> take(Set<Integer> parts) {
        Set<Integer> still = new HashSet<>(parts);
        List<Long> counters = retrying(context.counters()::words);
        long[] first = new long[MapRoot.COUNTERS];
        int reads = 0;
        for (int walk = 0; !still.isEmpty() && (walk < WALKS_MIN || reads < READS_MIN); walk++) {
            long[] entries = walk == 0 ? first : new long[MapRoot.COUNTERS];
            long cursor = 0;
            do {
                count(SubtableReader.suffix(cursor), entries);
                List<Long> latest = retrying(context.counters()::words);
                reads++;
                // On a busy map, this ends the walk before it has cost much.
                still.removeIf(part -> !wordsOf(part, latest).equals(wordsOf(part, counters)));
                cursor = subtable.behind(cursor);
            } while (cursor != 0 && !still.isEmpty());
            still.removeIf(part -> entries[part] != first[part]);
        }
        return still.stream().map(part -> new Tally(part, wordsOf(part, counters), first[part])).toList();
    }

    private static List<Long> wordsOf(int part, List<Long> words) {
        return IntStream.range(0, words.size() / MapRoot.COUNTERS).mapToObj(node -> words.get(node * MapRoot.COUNTERS + part)).toList();
    }

    private void count(long suffix, long[] entries) {
        long[] words = retrying(access -> {
            subtable.read(access, suffix, context.budget("recount"));
            return subtable.words();
        });
        for (int i = 0; i < words.length; i++) {
            if (subtable.isEntry(i)) {
                entries[MapRoot.counter(SlotWord.fingerprint(words[i]))]++;
            }
        }
    }

    @Override
    public void correct(Tally tally) {
        long first = tally.counters().getFirst();
        boolean _ = retrying(access -> context.counters().swap(access, tally.part(), first, first - tally.excess()));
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
