package io.leasehold.lease.contract;

import static io.leasehold.rdma.WorkCompletionStatus.REM_ACCESS_ERR;
import static io.leasehold.rdma.WorkCompletionStatus.SUCCESS;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.AccessRight;
import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.internal.protocol.ControlMessage.Granted;
import io.leasehold.lease.internal.protocol.ControlMessage.Reason;
import io.leasehold.lease.internal.protocol.ControlMessage.Reply;
import io.leasehold.lease.internal.protocol.ControlMessage.Report;
import java.time.Duration;
import java.util.Set;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ArbitrarySupplier;
import net.jqwik.api.Combinators;

/// P14, upgrade: no writer gets in between a lease and its upgrade, and of two upgraders the second fails at once and keeps its lease.
///
/// A holder and a reader share some bytes. The holder asks for an upgrade, and a writer queues for the holder's first byte, in either
/// order. Then the reader tries to upgrade as well, and finally one of the two shared leases ends.
public final class Upgrading implements LeaseProperty<Upgrading.Scene> {
    private static final int BYTES = 64;
    private static final Set<AccessRight> READ = Set.of(AccessRight.READ);
    private static final Set<AccessRight> ALL = Set.of(AccessRight.values());
    private static final Duration FOR_EVER = LeaseCluster.FOR_EVER;

    private final LeaseCluster cluster;
    private final BareClient holder;
    private final BareClient reader;
    private final BareClient writer;
    private final long arena;

    /// The order of events.
    ///
    /// @param readerOffset where the reader's range begins within the holder's
    /// @param recovers whether the holder moves to a spare queue pair while it waits
    /// @param givesUp whether the holder releases its lease while it waits; otherwise the reader does
    /// @param downgrades whether the holder releases the upgrade before its base
    public record Scene(int readerOffset, boolean isReaderFirst, boolean isWriterFirst, boolean recovers, boolean givesUp,
            boolean downgrades) {
    }

    public static final class Scenes implements ArbitrarySupplier<Scene> {
        @Override
        public Arbitrary<Scene> get() {
            Arbitrary<Boolean> either = Arbitraries.of(false, true);
            return Combinators.combine(Arbitraries.integers().between(0, BYTES - 1), either, either, either, either, either).as(Scene::new);
        }
    }

    public Upgrading(Setting setting) {
        cluster = LeaseCluster.start(setting);
        holder = cluster.bareClient();
        reader = cluster.bareClient();
        writer = cluster.bareClient();
        arena = holder.openNamed("arena", 2 * BYTES);
    }

    @Override
    public void check(Scene scene) {
        Granted shared = scene.isReaderFirst ? share(reader, scene.readerOffset) : null;
        Granted base = share(holder, 0);
        shared = shared != null ? shared : share(reader, scene.readerOffset);
        long write = scene.isWriterFirst ? queueWriter() : 0;
        long upgrade = holder.askToUpgrade(base, ALL, LeaseMode.EXCLUSIVE, FOR_EVER, FOR_EVER);
        assertWaits(holder, upgrade, "the upgrade, beside a reader,");
        write = scene.isWriterFirst ? write : queueWriter();

        long second = reader.askToUpgrade(shared, ALL, LeaseMode.EXCLUSIVE, FOR_EVER, FOR_EVER);
        assertThat(reader.isAnswered(second)).as("the second upgrader fails at once").isTrue();
        assertThat(BareClient.failedFor(Reason.UPGRADE_CONFLICT, reader.await(second))).as("the second upgrader's reason").isTrue();
        assertReads(reader, shared);
        if (scene.recovers) {
            holder.recover();
        }
        assertReads(holder, base);

        if (scene.givesUp) {
            holder.relinquish(base);
            assertThat(holder.isAnswered(upgrade)).as("an upgrade fails when its lease ends").isTrue();
            assertThat(BareClient.failedFor(Reason.LEASE_ENDED, holder.await(upgrade))).as("the reason of that").isTrue();
            reader.relinquish(shared);
        } else {
            reader.relinquish(shared);
            assertWaits(writer, write, "the writer, before the upgrade,");
            use(scene, base, granted(holder.await(upgrade)), write);
        }
        writer.relinquish(granted(writer.await(write)));
        assertThat(cluster.node().counts().lockedRanges()).as("ranges that stay locked").isZero();
    }

    private void use(Scene scene, Granted base, Granted upgrade, long write) {
        long address = holder.address(arena);
        assertThat(upgrade.endNanos()).as("the longest life of an upgrade").isEqualTo(base.endNanos());
        assertThat(holder.write(address, holder.key(upgrade), BYTES, (byte) 1)).as("a WRITE under the upgrade").isEqualTo(SUCCESS);
        assertReads(holder, base);

        Granted first = scene.downgrades ? upgrade : base;
        Granted last = scene.downgrades ? base : upgrade;
        int deadKey = holder.key(first);
        holder.relinquish(first);
        assertWaits(writer, write, "the writer, while the holder has one of its two leases,");
        assertThat(holder.read(address, deadKey, BYTES)).as("a READ with the released rkey").isEqualTo(REM_ACCESS_ERR);
        holder.recover();
        assertReads(holder, last);
        holder.relinquish(last);
    }

    private Granted share(BareClient client, int offset) {
        return client.acquire(arena + offset, BYTES, READ, LeaseMode.SHARED, FOR_EVER);
    }

    private long queueWriter() {
        long asked = writer.askFor(arena, 1, ALL, LeaseMode.EXCLUSIVE, FOR_EVER, FOR_EVER);
        assertWaits(writer, asked, "the writer, beside a reader,");
        return asked;
    }

    private static void assertWaits(BareClient client, long asked, String who) {
        // The node may answer this report in the turn whose commit grants the lease, but not the next one.
        client.call(new Report());
        assertThat(client.isAnswered(asked)).as("%s was answered", who).isFalse();
    }

    private static void assertReads(BareClient client, Granted lease) {
        assertThat(client.read(client.address(lease.offset()), client.key(lease), BYTES)).as("a READ under %s", lease).isEqualTo(SUCCESS);
    }

    private static Granted granted(Reply reply) {
        assertThat(reply).isInstanceOf(Granted.class);
        return (Granted) reply;
    }

    @Override
    public void close() {
        cluster.close();
    }
}
