package io.leasehold.rdma.internal.soft;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rdma.internal.soft.Penalties.Peer;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class PenaltiesTest {
    private static final InetAddress HOST = InetAddress.getLoopbackAddress();
    private static final Peer OFFENDER = new Peer(HOST, "shop", 1);

    private long nowNanos;
    private int connected;
    private final List<Long> waits = new ArrayList<>();
    private final List<Runnable> tasks = new ArrayList<>();
    private final Penalties penalties = new Penalties(() -> nowNanos, (task, nanos) -> {
        tasks.add(task);
        waits.add(nanos);
    });

    private long freeAmong(int offences) {
        return IntStream.range(0, offences).filter(_ -> !penalties.of(OFFENDER).charge()).count();
    }

    private long admittedAmong(int connections, Peer peer) {
        return IntStream.range(0, connections).filter(_ -> penalties.tryAdmit(peer, () -> connected++)).count();
    }

    @Test
    void anOffenderWaitsForABoundedTime_andIsForgivenAtAFixedRate() {
        assertThat(freeAmong(1000)).isEqualTo(Penalties.FREE_OFFENCES);
        penalties.of(OFFENDER).whenServed(() -> { });
        assertThat(waits).containsExactly(Penalties.WAIT_MAX_NANOS);

        nowNanos += Penalties.WAIT_MAX_NANOS + 3 * Penalties.OFFENCE_NANOS;
        assertThat(freeAmong(1000)).isEqualTo(3);
    }

    @Test
    void onlyTheOffendersConnectionsWait_howeverManyComeFromItsHostOrPrincipal() {
        freeAmong(1000);
        assertThat(admittedAmong(1000, OFFENDER)).isEqualTo(Penalties.DELAYED_MAX);
        assertThat(connected).isZero();

        List.of(new Peer(HOST, "shop", 2), new Peer(HOST, "bank", 1), new Peer(InetAddress.ofLiteral("127.0.0.2"), "shop", 1))
                .forEach(other -> admittedAmong(1000, other));
        assertThat(connected).isEqualTo(3000);

        tasks.forEach(Runnable::run);
        assertThat(connected).isEqualTo(3000 + Penalties.DELAYED_MAX);
        assertThat(admittedAmong(1, OFFENDER)).isOne();
    }

    @Test
    void theEarliestOffenderMakesWayForOthers() {
        freeAmong(1000);
        IntStream.range(0, Penalties.OFFENDERS_MAX).forEach(i -> penalties.of(new Peer(HOST, "", i)).charge());
        assertThat(freeAmong(1000)).isEqualTo(Penalties.FREE_OFFENCES);
    }
}
