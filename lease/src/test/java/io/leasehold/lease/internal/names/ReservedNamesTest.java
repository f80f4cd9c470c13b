package io.leasehold.lease.internal.names;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ReservedNamesTest {
    @ParameterizedTest
    @ValueSource(longs = {0, 1, 1 << 20, (1L << 43) - 1, 1L << 43, Long.MAX_VALUE, Long.MIN_VALUE, -1})
    void aNodeRecognisesEachNewLifeAsItsClusters(long random) {
        long word = ReservedNames.newWord(2, random);
        String local = ReservedNames.local("stock", word);

        assertThat(ReservedNames.isOfCluster(local)).as(local).isTrue();
        assertThat(ReservedNames.withoutSuffixes(local)).isEqualTo("stock");
        assertThat(ReservedNames.wordOf(2, local)).isEqualTo(word);
    }
}
