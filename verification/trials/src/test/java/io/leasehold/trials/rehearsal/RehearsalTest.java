package io.leasehold.trials.rehearsal;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.structures.internal.inventory.StructureTypes;
import io.leasehold.structures.internal.type.StructureType;
import java.nio.file.Path;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(300)
final class RehearsalTest {
    @ParameterizedTest
    @ValueSource(longs = {2208, 2604})
    void aRunFindsNothing(long seed, @TempDir Path root) {
        Coverage coverage = new Coverage();
        assertThat(new Rehearsal(Plan.draw(seed), _ -> { }).run(root, coverage).orElse("")).isEmpty();
        assertThat(coverage.operations()).isGreaterThan(20);
    }

    @Test
    void seedsDrawEveryKindWithEveryAction_andTheSamePlanEachTime() {
        Coverage coverage = new Coverage();
        LongStream.range(0, 5000).mapToObj(Plan::draw)
                .forEach(plan -> plan.scenes().forEach(scene -> coverage.note(plan.structures(), scene)));
        assertThat(coverage.toString()).doesNotContainPattern(" 0\\b");
        assertThat(Plan.draw(1)).isEqualTo(Plan.draw(1));
    }

    @Test
    void eachKindOfStructureHasAGenerator_exceptUnreplicatedArenas() {
        assertThat(StructureTypes.ALL).map(StructureType::name).filteredOn(type -> !type.equals("arena"))
                .containsExactlyInAnyOrderElementsOf(Stream.of(Kind.values()).map(Kind::toString).toList());
    }
}
