package io.leasehold.structures.internal.object;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.ByteArrayDataOutput;
import com.google.common.io.ByteStreams;
import com.google.common.primitives.Longs;
import io.leasehold.structures.ObjectType;
import io.leasehold.structures.internal.object.FencedMapType.Fenced;
import io.leasehold.structures.internal.object.PriorityQueueType.Selection;
import io.leasehold.structures.internal.object.PriorityQueueType.Verb;
import io.leasehold.structures.internal.protocol.sorted.KeyRange;
import io.leasehold.structures.internal.protocol.sorted.KeyedOperation;
import io.leasehold.structures.internal.protocol.sorted.SortedOperation;
import io.leasehold.structures.internal.protocol.sorted.SortedResult;
import io.leasehold.structures.internal.value.ArrayCodec;
import io.leasehold.testkit.RunSeed;
import io.leasehold.testsupport.Tier;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/// What the library's types promise to the nodes that run them.
final class LibraryTypesTest implements RunSeed.Reported {
    private final Random random = new Random(RunSeed.value());

    private static <S> byte[] snapshot(ObjectType<S, ?, ?> type, S state, Runnable meanwhile) throws IOException {
        ByteArrayDataOutput out = ByteStreams.newDataOutput();
        ObjectType.Snapshot snapshot = type.snapshot(state);
        meanwhile.run();
        snapshot.writeTo(out);
        return out.toByteArray();
    }

    private static <S, O> String run(ObjectType<S, O, SortedResult> type, S state, O operation) {
        return HexFormat.of().formatHex(type.apply(state, operation).encode());
    }

    private <V> KeyedOperation<V> draw(V verb) {
        boolean selects = List.<Object>of(Verb.RANGE, Verb.COUNT, Verb.REMOVE_RANGE).contains(verb);
        boolean trims = List.<Object>of(Verb.SET_AND_TRIM, Verb.ADD_AND_TRIM).contains(verb);
        Selection range = new Selection(random.nextInt(-2, 5), 5, random.nextInt(2), 2);
        return new KeyedOperation<>(verb, selects ? range.encode() : new byte[random.nextInt(5)],
                trims ? Longs.toByteArray(random.nextInt(5)) : new byte[random.nextInt(5)], random.nextInt(-2, 5));
    }

    private <S, V> void assertPromises(ObjectType<S, KeyedOperation<V>, SortedResult> type, List<V> verbs) throws IOException {
        Supplier<KeyedOperation<V>> any = () -> draw(verbs.get(random.nextInt(verbs.size())));
        S state = type.create();
        int swaps = 0;
        for (int step = 0; step < Tier.of(2_000, 50_000); step++) {
            List<KeyedOperation<V>> pair = List.of(any.get(), any.get());
            List<String> results = new ArrayList<>();
            byte[] before = snapshot(type, state, () -> pair.forEach(one -> results.add(run(type, state, one))));
            S copy = type.restore(ByteStreams.newDataInput(before));
            boolean isSwapped = !type.isQuery(pair.getLast()) && (type.isQuery(pair.getFirst())
                    ? type.mayRunBeside(pair.getFirst(), pair.getLast()) : type.commute(pair.getFirst(), pair.getLast()));
            swaps += isSwapped ? 1 : 0;

            assertThat(isSwapped ? pair.reversed() : pair).as("seed %d", RunSeed.value()).map(one -> run(type, copy, one))
                    .isEqualTo(isSwapped ? results.reversed() : results);
            assertThat(snapshot(type, copy, () -> { })).isEqualTo(snapshot(type, state, () -> { }));
            assertThat(type.sizeBytes(copy)).isEqualTo(type.sizeBytes(state));
        }
        assertThat(swaps).isGreaterThan(50);
    }

    @Test
    void aSnapshotHasTheStateOfItsMoment_andWhatCommutesMayBeSwapped() throws IOException {
        assertPromises(new GraphType(), List.of(GraphType.Verb.values()));
        assertPromises(new PriorityQueueType(), List.of(PriorityQueueType.Verb.values()));
    }

    private static <S, O> String snapshotAfter(ObjectType<S, O, ?> type, String operation) throws IOException {
        S state = type.create();
        type.apply(state, ArrayCodec.decode(type.operations(), HexFormat.of().parseHex(operation)));
        return HexFormat.of().formatHex(snapshot(type, state, () -> { }));
    }

    @Test
    void operationsAndSnapshotsHaveTheRecordedBytes() throws IOException {
        String first = "00" + "00000001aa" + "00000001bb" + "0000000000000002";

        assertThat(snapshotAfter(new PriorityQueueType(), first)).isEqualTo("00000009" + "7ffffffffffffffdaa" + "00000000" + "ffffffff");
        assertThat(snapshotAfter(new PriorityQueueType(), "0c" + "00000001aa" + "00000008" + "0000000000000001" + "0000000000000002"))
                .isEqualTo(snapshotAfter(new PriorityQueueType(), first));
        assertThat(List.of(Verb.SET, Verb.RANK, Verb.RANGE, Verb.COUNT, Verb.REMOVE_RANGE, Verb.SET_AND_TRIM, Verb.ADD_AND_TRIM))
                .map(verb -> (int) ArrayCodec.encode(new PriorityQueueType().operations(), draw(verb))[0])
                .containsExactly(7, 8, 9, 10, 11, 12, 13);
        assertThat(new Selection(1, 2, 3, 4).encode()).asHexString()
                .isEqualTo("0000000000000001" + "0000000000000002" + "0000000000000003" + "0000000000000004");
        assertThat(snapshotAfter(new GraphType(), first))
                .isEqualTo("00000005" + "0001aa00bb" + "00000000" + "00000005" + "0001bb00aa" + "00000000" + "ffffffff");
    }

    @Test
    void aFencedMapRefusesAFormerOwner_andAChangeThatALaterOneHasOvertaken() {
        FencedMapType type = new FencedMapType();
        SortedEntries state = type.create();
        SortedOperation change = new SortedOperation.Clear(KeyRange.only(new byte[1]));
        SortedOperation query = new SortedOperation.Count(KeyRange.ALL);
        Predicate<Fenced> isAdmitted = one -> type.apply(state, one).count() != FencedMapType.REFUSED;
        byte[] none = {};

        assertThat(isAdmitted).accepts(new Fenced(1, 0, none, change)).rejects(new Fenced(2, 0, none, change));
        byte[] stale = state.get(none);
        assertThat(isAdmitted).accepts(new Fenced(1, 2, none, change), new Fenced(1, 1, none, query))
                .rejects(new Fenced(1, 1, none, change), new Fenced(2, 0, stale, change));
        assertThat(isAdmitted).accepts(new Fenced(2, 0, state.get(none), change))
                .rejects(new Fenced(1, 3, none, change), new Fenced(1, 1, none, query));
    }
}
