package io.leasehold.examples.votes;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.structures.Leasehold;
import io.leasehold.structures.ObjectType;
import io.leasehold.testsupport.Jvm;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
final class VotesTest {
    private static final List<String> OUTPUT = List.of("article 2: 100 votes", "article 3: 66 votes", "article 4: 50 votes",
            "article 5: 40 votes", "article 6: 33 votes");

    @Test
    void itRunsOnOneNode(@TempDir Path data) {
        try (Leasehold client = Leasehold.embedded(data)) {
            assertThat(Votes.run(client)).isEqualTo(OUTPUT);
        }
    }

    @Tag("long")
    @Test
    void itRunsWithoutSetUp() throws IOException {
        assertThat(Jvm.of(Votes.class).shortLived().start().inputReader().lines()).isEqualTo(OUTPUT);
    }

    @Test
    void aSnapshotKeepsTheStateThatItCaptured() throws IOException {
        Ranking type = new Ranking();
        Ranking.State state = type.create();
        List.of("a", "b", "b").forEach(article -> type.apply(state, Ranking.Request.vote(article)));
        ObjectType.Snapshot snapshot = type.snapshot(state);
        type.apply(state, Ranking.Request.vote("a"));
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        snapshot.writeTo(new DataOutputStream(bytes));
        Ranking.State restored = type.restore(new DataInputStream(new ByteArrayInputStream(bytes.toByteArray())));
        assertThat(type.apply(restored, Ranking.Request.top(9))).containsExactly(new Ranking.Score("b", 2), new Ranking.Score("a", 1));
    }
}
