package io.leasehold.replication.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.structures.internal.replicated.protocol.Command;
import io.leasehold.structures.internal.replicated.protocol.Encoder;
import io.leasehold.structures.internal.replicated.protocol.Layout;
import io.leasehold.structures.internal.replicated.protocol.LockRequest;
import io.leasehold.structures.internal.replicated.protocol.NodeAnswer;
import io.leasehold.structures.internal.replicated.protocol.Operation;
import io.leasehold.structures.internal.replicated.protocol.Request;
import io.leasehold.structures.internal.replicated.protocol.Response;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// The catalogue's locks, under entries that come late or twice, and under leaders whose wall clocks jump.
final class LockTableTest {
    private static final UUID FIRST = new UUID(1, 2);
    private static final UUID SECOND = new UUID(3, 4);

    private GroupStateMachine machine = new GroupStateMachine(new CatalogueState(), Payers.unlimited());
    private long index;
    private long wallMicros = 1;

    /// Each item goes through the bytes of the log, and each state through a snapshot.
    private NodeAnswer apply(Entry.Item item) {
        Entry entry = Entry.decode(ByteBuffer.wrap(new Entry(1, wallMicros, 0, List.of(item)).encode()));
        NodeAnswer answer = machine.apply(entry, ++index).getFirst();
        List<byte[]> records = new ArrayList<>();
        machine.capture().writeTo(records::add);
        machine = new GroupStateMachine(new CatalogueState(), Payers.unlimited());
        machine.load(records.iterator()::next);
        return answer;
    }

    private NodeAnswer.Lock change(LockChange change) {
        return (NodeAnswer.Lock) apply(new Entry.OnLocks(change));
    }

    private NodeAnswer.Lock grant(UUID holder) {
        return change(new LockChange.Grant("a", holder, "p", 1, 5));
    }

    @Test
    void onlyAChangeThatMeansThePresentHoldEndsIt() {
        change(new LockChange.Replicate(true));
        long token = grant(FIRST).token();
        long granted = index;
        assertThat(token).as("a token of 0.2.0 in 2100").isGreaterThan(Instant.parse("2100-01-01T00:00:00Z").toEpochMilli() * 1000);
        assertThat(grant(FIRST)).isEqualTo(new NodeAnswer.Lock(true, token, 5, 0));
        wallMicros += TimeUnit.DAYS.toMicros(1);
        assertThat(List.of(new LockChange.Expire("a", granted), new LockChange.Release("a", SECOND, token),
                new LockChange.Destroy("a", token - 1))).noneMatch(stale -> change(stale).isMet());
        assertThat(grant(SECOND).isMet()).isFalse();
        assertThat(change(new LockChange.Renew("a", FIRST, token)).isMet()).isTrue();
        assertThat(change(new LockChange.Expire("a", index)).isMet()).isTrue();
        wallMicros = 0;
        assertThat(grant(FIRST).token()).isGreaterThan(token);
        assertThat(change(new LockChange.Renew("a", FIRST, token)).isMet()).isFalse();
    }

    @Test
    void aClusterThatHasServedClientsWaitsOutTheirUnreplicatedHolds() {
        apply(new Entry.Run(Command.repeatable(0, new Operation.Found(1, List.of(new Layout.Member(0, 0, "h:1", 0, false))))));
        assertThat(apply(new Entry.Run(LockRequest.PROBE))).isInstanceOf(NodeAnswer.Listing.class);
        assertThat(grant(FIRST).isMet()).isFalse();
        change(new LockChange.Replicate(true));
        long begun = index;
        assertThat(apply(new Entry.Run(LockRequest.PROBE))).isInstanceOf(NodeAnswer.Data.class);
        assertThat(grant(FIRST).isMet()).isFalse();
        change(new LockChange.Expire("", begun));
        change(new LockChange.Replicate(true));
        assertThat(grant(FIRST).isMet()).isTrue();
    }

    @Test
    void requestsChangesAndSnapshotsHaveTheRecordedBytes() {
        String name = "0000000161";
        String holder = "0000000000000001" + "0000000000000002";
        String three = "0000000000000003";
        Map.of(new LockRequest.Acquire("a", FIRST), "01" + name + holder,
                new LockRequest.Renew("a", FIRST, 3), "02" + name + holder + three,
                new LockRequest.Release("a", FIRST, 3), "03" + name + holder + three, new LockRequest.Destroy("a", 3), "04" + name + three,
                new LockRequest.Await("a", 3), "05" + name + "00000003", new LockRequest.Names("a", 3), "06" + name + "00000003",
                new LockRequest.Replicate(true), "0701", new LockRequest.Floor(3), "08" + three,
                new LockRequest.Holder("a"), "09" + name).forEach((request, hex) ->
                        assertThat(new Request(0, 0, new Request.OnLocks(request)).encode()).asHexString().endsWith("12" + hex));
        assertThat(new Response(0, new NodeAnswer.Lock(true, 3, 4, 3)).encode()).asHexString().endsWith("2001" + three + "00000004"
                + three);
        Map.of(new LockChange.Grant("a", FIRST, "a", 3, 4), "01" + name + holder + name + "0000000300000004",
                new LockChange.Renew("a", FIRST, 3), "02" + name + holder + three,
                new LockChange.Release("a", FIRST, 3), "03" + name + holder + three, new LockChange.Destroy("a", 3), "04" + name + three,
                new LockChange.Expire("a", 3), "05" + name + three, new LockChange.Replicate(true), "0601").forEach((change, hex) ->
                        assertThat(new Entry(0, 0, 0, List.of(new Entry.OnLocks(change))).encode()).asHexString().endsWith("06" + hex));
        change(new LockChange.Replicate(true));
        grant(FIRST);
        String token = "0010000000000002";
        Encoder out = new Encoder();
        ((CatalogueState) machine.contents()).locks().encode(out);
        assertThat(out.toBytes()).asHexString()
                .isEqualTo("01" + token + "00000001" + name + holder + "0000000170" + token + "00000005" + "0000000000000002");
    }
}
