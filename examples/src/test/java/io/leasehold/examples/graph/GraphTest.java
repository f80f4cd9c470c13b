package io.leasehold.examples.graph;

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
final class GraphTest {
    private static final List<String> OUTPUT = List.of("neighbours of 1: [3, 5, 9, 17, 33]", "edges from 0 to 1: 3");

    @Test
    void itRunsOnOneNode(@TempDir Path data) {
        try (Leasehold client = Leasehold.embedded(data)) {
            assertThat(Graph.run(client)).isEqualTo(OUTPUT);
        }
    }

    @Tag("long")
    @Test
    void itRunsWithoutSetUp() throws IOException {
        assertThat(Jvm.of(Graph.class).shortLived().start().inputReader().lines()).isEqualTo(OUTPUT);
    }

    @Test
    void aSnapshotKeepsTheStateThatItCaptured() throws IOException {
        Adjacency type = new Adjacency();
        Adjacency.State state = type.create();
        type.apply(state, new Adjacency.Request(Adjacency.Verb.LINK, 1, 2));
        ObjectType.Snapshot snapshot = type.snapshot(state);
        type.apply(state, new Adjacency.Request(Adjacency.Verb.UNLINK, 2, 1));
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        snapshot.writeTo(new DataOutputStream(bytes));
        Adjacency.State restored = type.restore(new DataInputStream(new ByteArrayInputStream(bytes.toByteArray())));
        assertThat(type.apply(restored, new Adjacency.Request(Adjacency.Verb.NEIGHBOURS, 2, 2))).containsExactly(1L);
    }
}
