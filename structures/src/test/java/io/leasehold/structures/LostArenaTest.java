package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NameEntry;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.rig.TestCluster;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// A named arena whose header is at a node that has died, while other nodes have its parts.
@Timeout(120)
@Tag("system")
final class LostArenaTest {
    @AutoClose
    private final TestCluster cluster = TestCluster.inMemory(0);
    private int home;
    private volatile Predicate<String> isRefused = _ -> false;

    @BeforeEach
    void loseTheHeader() {
        cluster.options(usual -> usual
                .withPolicy((_, target, rights) -> !rights.contains(AccessRight.WRITE) || !isRefused.test(target.name())));
        cluster.start(0, 1, 2);
        cluster.operator(0, 1, 2).rebalance();
        Leasehold client = cluster.client(0, 1, 2);
        try (RemoteArena arena = client.arena().named("heap").open()) {
            for (int region = 0; region < 6; region++) {
                arena.putLong(arena.malloc(4 << 20), 1);
                arena.flush();
            }
        }
        home = client.session().open("heap").address().node();
        cluster.stop(home);
        assertThat(parts()).isNotEmpty();
    }

    private List<String> parts() {
        return cluster.started().stream().flatMap(node -> cluster.client(node.number()).session().names().stream()).map(NameEntry::name)
                .filter(name -> RemoteArena.ownerOfPart(name).equals(Optional.of("heap"))).toList();
    }

    @Test
    void destroyingItWhileItIsUnreachableFreesItsOtherParts() {
        Leasehold client = cluster.client(0, 1, 2);
        StructureInfo unreachable = client.list().getFirst();
        assertThat(unreachable).hasToString("unreachable 'heap'");

        client.destroy(unreachable);

        assertThat(parts()).isEmpty();
    }

    @Test
    void aDestroyThatFailsAfterItHasFreedTheNameSaysSo_andCanBeFinished() {
        Leasehold client = cluster.client(0, 1, 2);
        StructureInfo unreachable = client.list().getFirst();
        isRefused = parts()::contains;

        assertRefusedHalfway(() -> client.destroy(unreachable));

        isRefused = _ -> false;
        RemoteArena.destroy(client.session(), "heap");
        assertThat(parts()).isEmpty();
    }

    @Test
    void aDestroyThatFailsAfterItHasFreedAPartSaysSo() {
        cluster.start(home);
        cluster.operator(0, 1, 2).rebalance();
        Leasehold client = cluster.client(0, 1, 2);
        assertThat(parts()).hasSizeGreaterThan(1);
        isRefused = parts().getLast()::equals;

        assertRefusedHalfway(() -> RemoteArena.destroy(client.session(), "heap"));
    }

    @Test
    void aDestroyOfItsSuccessorThatFailsAtTheHeaderSaysThatPartsAreGone() {
        cluster.start(home);
        try (RemoteArena arena = cluster.client(0, 1, 2).arena().named("heap").open()) {
            arena.putLong(arena.malloc(Long.BYTES), 1);
        }
        Leasehold client = cluster.client(0, 1, 2);
        List<String> parts = parts();
        AtomicBoolean hasFreed = new AtomicBoolean();
        isRefused = name -> {
            hasFreed.compareAndSet(false, parts.contains(name));
            return hasFreed.get() && !parts.contains(name);
        };

        assertRefusedHalfway(() -> RemoteArena.destroy(client.session(), "heap"));
    }

    private static void assertRefusedHalfway(Runnable destroy) {
        assertThatThrownBy(destroy::run).isInstanceOfSatisfying(AccessDeniedException.class,
                refusal -> assertThat(refusal.effect()).isEqualTo(LeaseException.Effect.UNKNOWN));
    }

    @Test
    void afterARestartItsPartsAreReported_andCanBeDestroyed() {
        cluster.start(home);
        cluster.operator(0, 1, 2).rebalance();
        assertThat(cluster.progress()).anyMatch(line -> line.contains("holds parts of [heap]"));
        Leasehold client = cluster.client(0, 1, 2);

        RemoteArena.destroy(client.session(), "heap");

        assertThat(parts()).isEmpty();
        assertThatThrownBy(() -> RemoteArena.destroy(client.session(), "heap")).isInstanceOf(NoSuchNameException.class);
    }

    @Test
    void aSuccessorOfManyPartsIsDestroyedWhole() {
        cluster.start(home);
        Leasehold client = cluster.client(0, 1, 2);
        try (RemoteArena arena = client.arena().named("heap").open()) {
            arena.setRoot(arena.malloc(64 << 20));
        }
        assertThat(parts()).hasSizeGreaterThan(16);

        assertThat(client.destroy("heap")).isTrue();

        assertThat(parts()).isEmpty();
    }

    @Test
    void thePartsOfItsSuccessorAreNotReported() {
        cluster.start(home);
        try (RemoteArena arena = cluster.client(0, 1, 2).arena().named("heap").open()) {
            arena.putLong(arena.malloc(Long.BYTES), 1);
        }

        cluster.operator(0, 1, 2).rebalance();

        assertThat(cluster.progress()).noneMatch(line -> line.contains("holds parts"));
    }

    @Test
    void afterARestartItsNameSufficesToDestroyItsParts() {
        cluster.start(home);
        cluster.operator(0, 1, 2).rebalance();

        assertThat(cluster.client(0).destroy("heap")).isTrue();

        assertThat(parts()).isEmpty();
        assertThat(cluster.client(0).destroy("heap")).isFalse();
    }
}
