package io.leasehold.lease.internal.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.AccessPolicy.Kind;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.HeapKind;
import io.leasehold.lease.LeaseBacking;
import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.NameEntry;
import io.leasehold.lease.NodeReport;
import io.leasehold.lease.internal.ledger.HeapReport;
import io.leasehold.lease.internal.names.Clients;
import io.leasehold.lease.internal.names.Listing;
import io.leasehold.lease.internal.names.RootWord;
import io.leasehold.lease.internal.protocol.ControlMessage.Acquire;
import io.leasehold.lease.internal.protocol.ControlMessage.AcquireAll;
import io.leasehold.lease.internal.protocol.ControlMessage.AcquireIn;
import io.leasehold.lease.internal.protocol.ControlMessage.Activate;
import io.leasehold.lease.internal.protocol.ControlMessage.AddWriter;
import io.leasehold.lease.internal.protocol.ControlMessage.Allocate;
import io.leasehold.lease.internal.protocol.ControlMessage.AllocateAs;
import io.leasehold.lease.internal.protocol.ControlMessage.AllocateExtent;
import io.leasehold.lease.internal.protocol.ControlMessage.AllocateLeased;
import io.leasehold.lease.internal.protocol.ControlMessage.AllocatePooled;
import io.leasehold.lease.internal.protocol.ControlMessage.Allocated;
import io.leasehold.lease.internal.protocol.ControlMessage.Beat;
import io.leasehold.lease.internal.protocol.ControlMessage.BeatReply;
import io.leasehold.lease.internal.protocol.ControlMessage.BeginSweep;
import io.leasehold.lease.internal.protocol.ControlMessage.Count;
import io.leasehold.lease.internal.protocol.ControlMessage.CountUnregistered;
import io.leasehold.lease.internal.protocol.ControlMessage.DestroyHeap;
import io.leasehold.lease.internal.protocol.ControlMessage.DestroyHeapById;
import io.leasehold.lease.internal.protocol.ControlMessage.Done;
import io.leasehold.lease.internal.protocol.ControlMessage.EndSweep;
import io.leasehold.lease.internal.protocol.ControlMessage.Failed;
import io.leasehold.lease.internal.protocol.ControlMessage.Free;
import io.leasehold.lease.internal.protocol.ControlMessage.FreeNamed;
import io.leasehold.lease.internal.protocol.ControlMessage.Goodbye;
import io.leasehold.lease.internal.protocol.ControlMessage.Granted;
import io.leasehold.lease.internal.protocol.ControlMessage.GrantedAll;
import io.leasehold.lease.internal.protocol.ControlMessage.Heap;
import io.leasehold.lease.internal.protocol.ControlMessage.Hello;
import io.leasehold.lease.internal.protocol.ControlMessage.Identified;
import io.leasehold.lease.internal.protocol.ControlMessage.Identify;
import io.leasehold.lease.internal.protocol.ControlMessage.Keys;
import io.leasehold.lease.internal.protocol.ControlMessage.LeaseKey;
import io.leasehold.lease.internal.protocol.ControlMessage.ListNames;
import io.leasehold.lease.internal.protocol.ControlMessage.MarkLive;
import io.leasehold.lease.internal.protocol.ControlMessage.MoreKeys;
import io.leasehold.lease.internal.protocol.ControlMessage.Named;
import io.leasehold.lease.internal.protocol.ControlMessage.Names;
import io.leasehold.lease.internal.protocol.ControlMessage.Notices;
import io.leasehold.lease.internal.protocol.ControlMessage.OpenHeap;
import io.leasehold.lease.internal.protocol.ControlMessage.OpenNamed;
import io.leasehold.lease.internal.protocol.ControlMessage.OtherGrant;
import io.leasehold.lease.internal.protocol.ControlMessage.PollNotices;
import io.leasehold.lease.internal.protocol.ControlMessage.Range;
import io.leasehold.lease.internal.protocol.ControlMessage.Reason;
import io.leasehold.lease.internal.protocol.ControlMessage.RecallWriters;
import io.leasehold.lease.internal.protocol.ControlMessage.Relinquish;
import io.leasehold.lease.internal.protocol.ControlMessage.RemoveWriter;
import io.leasehold.lease.internal.protocol.ControlMessage.RenameNamed;
import io.leasehold.lease.internal.protocol.ControlMessage.ReplaceNamed;
import io.leasehold.lease.internal.protocol.ControlMessage.Report;
import io.leasehold.lease.internal.protocol.ControlMessage.Reported;
import io.leasehold.lease.internal.protocol.ControlMessage.Retire;
import io.leasehold.lease.internal.protocol.ControlMessage.RetireAs;
import io.leasehold.lease.internal.protocol.ControlMessage.SweepBegun;
import io.leasehold.lease.internal.protocol.ControlMessage.SweepEnd;
import io.leasehold.lease.internal.protocol.ControlMessage.Unprotect;
import io.leasehold.lease.internal.protocol.ControlMessage.Unprotected;
import io.leasehold.lease.internal.protocol.ControlMessage.Upgrade;
import io.leasehold.lease.internal.protocol.ControlMessage.Welcome;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/// Pins control protocol 4 and the connection hello to the bytes that the release wrote.
final class RecordedControlProtocolTest {
    private static final long REQUEST_ID = 0x0102_0304_0506_0708L;
    private static final UUID SESSION = UUID.fromString("00112233-4455-6677-8899-aabbccddeeff");
    private static final Granted GRANTED = new Granted(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12);

    @Test
    void requestsKeepTheirBytes() throws MalformedMessageException {
        assertRecorded(new Hello(SESSION, "zoë", 3),
                "044c01002e00000008070605040302017766554433221100ffeeddccbbaa998804007a6fc3ab0300000000000000");
        assertRecorded(new Activate(1, 2), "044c02001800000008070605040302010100000002000000");
        assertRecorded(new MoreKeys(1, 2), "044c03001800000008070605040302010100000002000000");
        assertRecorded(acquire(AccessRight.READ, LeaseMode.SHARED, false),
                "044c040042000000080706050403020101000000000000000200000000000000040000000003000000000000000400000005000000000000"
                + "00060000000000000000");
        assertRecorded(acquire(AccessRight.WRITE, LeaseMode.EXCLUSIVE, false),
                "044c040042000000080706050403020101000000000000000200000000000000020000000103000000000000000400000005000000000000"
                + "00060000000000000000");
        assertRecorded(acquire(AccessRight.ATOMIC, LeaseMode.UNCHECKED, true),
                "044c040042000000080706050403020101000000000000000200000000000000080000000203000000000000000400000005000000000000"
                + "00060000000000000001");
        assertRecorded(new AcquireAll(acquire(AccessRight.READ, LeaseMode.SHARED, false), List.of(new Range(7, 8))),
                "044c130054000000080706050403020101000000000000000200000000000000040000000003000000000000000400000005000000000000"
                + "00060000000000000000010007000000000000000800000000000000");
        assertRecorded(new Relinquish(List.of(1L, -2L)), "044c050022000000080706050403020102000100000000000000feffffffffffffff");
        assertRecorded(new Beat(1), "044c06001800000008070605040302010100000000000000");
        assertRecorded(new Allocate(1), "044c07001800000008070605040302010100000000000000");
        assertRecorded(new Free(1), "044c08001800000008070605040302010100000000000000");
        assertRecorded(new OpenNamed("a", 2, true), "044c09001c0000000807060504030201010061020000000000000001");
        assertRecorded(new FreeNamed("a"), "044c0a00130000000807060504030201010061");
        assertRecorded(new RenameNamed("a", "b"), "044c1100160000000807060504030201010061010062");
        assertRecorded(new OpenHeap("a", 2, false), "044c0b001c0000000807060504030201010061020000000000000000");
        assertRecorded(new AllocateExtent(1, HeapKind.INDEX, 2, 3),
                "044c0c0029000000080706050403020101000000000000000002000000000000000300000000000000");
        assertRecorded(new AllocateExtent(1, HeapKind.DATA, 2, 3),
                "044c0c0029000000080706050403020101000000000000000102000000000000000300000000000000");
        assertRecorded(new Retire(1, List.of(new Range(2, 3), new Range(4, 5))),
                "044c0d003a000000080706050403020101000000000000000200020000000000000003000000000000000400000000000000050000000000"
                + "0000");
        assertRecorded(new DestroyHeap("a"), "044c0e00130000000807060504030201010061");
        assertRecorded(new Unprotect(), "044c0f00100000000807060504030201");
        assertRecorded(new Report(), "044c1200100000000807060504030201");
        assertRecorded(new Goodbye(), "044c1000100000000807060504030201");
    }

    @Test
    void repliesKeepTheirBytes() throws MalformedMessageException {
        assertRecorded(new Welcome(1, 2, 3, 4, 5, 6, 7, 8, true, LeaseBacking.WINDOW, 9),
                "044c810052000000080706050403020101000000000000000200000003000000000000000400000000000000050000000000000006000000"
                + "0000000007000000000000000800000001000900000000000000");
        assertRecorded(new Welcome(1, 2, 3, 4, 5, 6, 7, 8, false, LeaseBacking.REGION, 9),
                "044c810052000000080706050403020101000000000000000200000003000000000000000400000000000000050000000000000006000000"
                + "0000000007000000000000000800000000010900000000000000");
        assertRecorded(new Keys(1, 2, 3, 4, List.of(new LeaseKey(5, 6))),
                "044c82002e0000000807060504030201010000000200000003000000040000000100050000000000000006000000");
        assertRecorded(GRANTED,
                "044c83005c000000080706050403020101000000000000000200000000000000030000000000000004000000050000000600000007000000"
                + "080000000000000009000000000000000a0000000b000000000000000c00000000000000");
        assertRecorded(new GrantedAll(GRANTED, List.of(new OtherGrant(13, 14, 15, 16, 17))),
                "044c8c007a000000080706050403020101000000000000000200000000000000030000000000000004000000050000000600000007000000"
                + "080000000000000009000000000000000a0000000b000000000000000c0000000000000001000d000000000000000e0000000f0000001000"
                + "00001100000000000000");
        assertRecorded(new Done(), "044c8400100000000807060504030201");
        assertRecorded(new BeatReply(1, 2, 3), "044c8500280000000807060504030201010000000000000002000000000000000300000000000000");
        assertRecorded(new Allocated(1, 2), "044c860020000000080706050403020101000000000000000200000000000000");
        assertRecorded(new Named(1, 2, true), "044c87002100000008070605040302010100000000000000020000000000000001");
        assertRecorded(new Heap(1, 2, 3, true), "044c880029000000080706050403020101000000000000000200000000000000030000000000000001");
        assertRecorded(new Unprotected(1), "044c890014000000080706050403020101000000");
        assertRecorded(reported(LeaseBacking.WINDOW),
                "044c8b00b5000000080706050403020101000000020000000000000003000000000000000004000000000000000500000000000000060000"
                + "00000000000700000000000000080000000000000009000000000000000a0000000b0000000c0000000d0000000e0000000f000000100000"
                + "0000000000110000000000000012000000000000001300000000000000140000000000000015000000000000001600000000000000170000"
                + "00000000001800000000000000");
        assertRecorded(reported(LeaseBacking.REGION),
                "044c8b00b5000000080706050403020101000000020000000000000003000000000000000104000000000000000500000000000000060000"
                + "00000000000700000000000000080000000000000009000000000000000a0000000b0000000c0000000d0000000e0000000f000000100000"
                + "0000000000110000000000000012000000000000001300000000000000140000000000000015000000000000001600000000000000170000"
                + "00000000001800000000000000");
    }

    @Test
    void failuresKeepTheirBytes() throws MalformedMessageException {
        assertRecorded(new Failed(Reason.CONFLICT, "why"), "044c8a00160000000807060504030201000300776879");
        assertRecorded(new Failed(Reason.OUT_OF_WINDOWS, "why"), "044c8a00160000000807060504030201010300776879");
        assertRecorded(new Failed(Reason.OUT_OF_WORDS, "why"), "044c8a00160000000807060504030201020300776879");
        assertRecorded(new Failed(Reason.OUT_OF_MEMORY, "why"), "044c8a00160000000807060504030201030300776879");
        assertRecorded(new Failed(Reason.OUT_OF_SESSIONS, "why"), "044c8a00160000000807060504030201040300776879");
        assertRecorded(new Failed(Reason.OUT_OF_BOUNDS, "why"), "044c8a00160000000807060504030201050300776879");
        assertRecorded(new Failed(Reason.NOT_PERMITTED, "why"), "044c8a00160000000807060504030201060300776879");
        assertRecorded(new Failed(Reason.NO_SUCH_NAME, "why"), "044c8a00160000000807060504030201070300776879");
        assertRecorded(new Failed(Reason.SESSION_ENDED, "why"), "044c8a00160000000807060504030201080300776879");
        assertRecorded(new Failed(Reason.UNAVAILABLE, "why"), "044c8a00160000000807060504030201090300776879");
        assertRecorded(new Failed(Reason.BAD_REQUEST, "why"), "044c8a001600000008070605040302010a0300776879");
    }

    /// These are newer than the release.
    @Test
    void theMessagesOfIdentityKeepTheirBytes() throws MalformedMessageException {
        assertRecorded(new AcquireIn(9, acquire(AccessRight.READ, LeaseMode.SHARED, false), List.of(new Range(7, 8))),
                "044c14005c000000080706050403020109000000000000000100000000000000020000000000000004000000000300000000000000040000"
                + "000500000000000000060000000000000000010007000000000000000800000000000000");
        assertRecorded(new Identify(new OpenNamed("a", 2, true)), "044c15001c0000000807060504030201010061020000000000000001");
        assertRecorded(new ReplaceNamed(new RenameNamed("a", "b"), 3), "044c16001e00000008070605040302010100610100620300000000000000");
        assertRecorded(new DestroyHeapById(1), "044c17001800000008070605040302010100000000000000");
        assertRecorded(new Identified(1, new Named(2, 3, true)),
                "044c8d0029000000080706050403020101000000000000000200000000000000030000000000000001");
    }

    /// These are newer than the release.
    @Test
    void theMessagesOfUpkeepKeepTheirBytes() throws MalformedMessageException {
        assertRecorded(new PollNotices(new Beat(1)), "044c18001800000008070605040302010100000000000000");
        assertRecorded(new AddWriter(1, 2), "044c190020000000080706050403020101000000000000000200000000000000");
        assertRecorded(new RemoveWriter(1, true), "044c1a00190000000807060504030201010000000000000001");
        assertRecorded(new AllocateAs(1, true, new AllocateExtent(2, HeapKind.INDEX, 3, 4)),
                "044c1b0032000000080706050403020101000000000000000102000000000000000003000000000000000400000000000000");
        assertRecorded(new RetireAs(1, new Retire(2, List.of(new Range(3, 4)))),
                "044c1c0032000000080706050403020101000000000000000200000000000000010003000000000000000400000000000000");
        assertRecorded(new CountUnregistered(1), "044c1d001800000008070605040302010100000000000000");
        assertRecorded(new BeginSweep(1, true), "044c1e00190000000807060504030201010000000000000001");
        assertRecorded(new RecallWriters(1, 2, true), "044c1f002100000008070605040302010100000000000000020000000000000001");
        assertRecorded(new MarkLive(1, 2, List.of(new Range(3, 4))),
                "044c200032000000080706050403020101000000000000000200000000000000010003000000000000000400000000000000");
        assertRecorded(new EndSweep(1, 2, SweepEnd.COMPLETE), "044c21002100000008070605040302010100000000000000020000000000000000");
        assertRecorded(new EndSweep(1, 2, SweepEnd.NEEDLESS), "044c21002100000008070605040302010100000000000000020000000000000001");
        assertRecorded(new EndSweep(1, 2, SweepEnd.FAILED), "044c21002100000008070605040302010100000000000000020000000000000002");
        assertRecorded(new Notices(new BeatReply(1, 2, 3), List.of(4L), List.of(5L)),
                "044c8e003c00000008070605040302010100000000000000020000000000000003000000000000000100040000000000000001000500000000000000");
        assertRecorded(new SweepBegun(1, true, List.of(new Range(2, 3))),
                "044c8f002b0000000807060504030201010000000000000001010002000000000000000300000000000000");
        assertRecorded(new Count(1), "044c900014000000080706050403020101000000");
    }

    @Test
    void theReportOfTheJavaHeapKeepsItsBytes() throws MalformedMessageException {
        assertRecorded(new ControlMessage.ReadHeapUse(1), "044c310014000000080706050403020101000000");
        assertRecorded(new ControlMessage.HeapUse(new HeapReport(1, 2, Map.of("a", 3L), List.of(new HeapReport.Item("a", "b", "c", 4)))),
                "044c9600400000000807060504030201" + "01000000000000000200000000000000" + "01000100610300000000000000"
                        + "01000100610100620100630400000000000000");
        assertThat(Feature.decode(new byte[] {0, (byte) 0x80})).containsExactly(Feature.HEAP_USE);
    }

    @Test
    void theMessagesOfSideQueuePairsKeepTheirBytes() throws MalformedMessageException {
        assertRecorded(new ControlMessage.OpenSide(1, 2), "044c32001c0000000807060504030201010000000200000000000000");
        assertRecorded(new ControlMessage.DropSide(1), "044c330014000000080706050403020101000000");
        assertRecorded(new ControlMessage.SideKey(1), "044c970014000000080706050403020101000000");
        assertThat(Feature.decode(new byte[] {0, 0, 2})).containsExactly(Feature.SIDE_PAIRS);
        assertThat(new ConnectionHello(ConnectionHello.Role.SIDE, 3, new UUID(1, 2)).encode()).containsSequence(1, 0, 5, 3);
    }

    @Test
    void theMessagesOfTheWallClockKeepTheirBytes() throws MalformedMessageException {
        assertRecorded(new ControlMessage.ReadWallClock(), "044c2d00100000000807060504030201");
        assertRecorded(new ControlMessage.WallClock(1), "044c94001800000008070605040302010100000000000000");
        assertThat(Feature.decode(new byte[] {0, 0x20})).containsExactly(Feature.WALL_CLOCK);
    }

    /// These are newer than the release.
    @Test
    void theMessagesOfListingKeepTheirBytes() throws MalformedMessageException {
        assertRecorded(new ListNames(1), "044c22001800000008070605040302010100000000000000");
        assertRecorded(new ControlMessage.ListClients(1), "044c2c001800000008070605040302010100000000000000");
        assertRecorded(new ControlMessage.ClientPage(new Clients(1, List.of(new Clients.Client(2, "a", 3, 4, 5)))),
                "044c9300390000000807060504030201010000000000000001000200000000000000010061" + "0300000000000000040000000500000000000000");
        assertRecorded(new Names(List.of(), 0), "044c91001a000000080706050403020100000000000000000000");
        assertRecorded(new Names(List.of(new NameEntry(Kind.HEAP, "a", 1), new NameEntry(Kind.NAMED, "ë", 2)), 3),
                "044c91003300000008070605040302010200010100610100000000000000000200c3ab02000000000000000300000000000000");
    }

    /// These are newer than the release.
    @Test
    void theMessagesOfAllocationAndUpgradeKeepTheirBytes() throws MalformedMessageException {
        assertRecorded(new AllocatePooled("a", 2), "044c23001b00000008070605040302010100610200000000000000");
        assertRecorded(new AllocateLeased("a", acquire(AccessRight.READ, LeaseMode.SHARED, false)),
                "044c240045000000080706050403020101006101000000000000000200000000000000040000000003000000000000000400000005000000"
                + "00000000060000000000000000");
        assertRecorded(new Upgrade(1, 2, LeaseMode.EXCLUSIVE, 3, 4),
                "044c25002d00000008070605040302010100000000000000020000000103000000000000000400000000000000");
        assertRecorded(new Failed(Reason.LEASE_ENDED, "why"), "044c8a001600000008070605040302010b0300776879");
        assertRecorded(new Failed(Reason.UPGRADE_CONFLICT, "why"), "044c8a001600000008070605040302010c0300776879");
        assertThat(Feature.decode(new byte[] {0x20})).containsExactly(Feature.ALLOCATION);
        assertThat(Feature.decode(new byte[] {0x40})).containsExactly(Feature.UPGRADE);
    }

    /// This is newer than 0.2.0.
    @Test
    void anExchangeKeepsItsBytes() throws MalformedMessageException {
        assertRecorded(new ControlMessage.Exchange(List.of(7L), 8, acquire(AccessRight.READ, LeaseMode.SHARED, false),
                List.of(new ControlMessage.Wish(9, 10, 2, LeaseMode.EXCLUSIVE))),
                "044c26006b0000000807060504030201" + "01000700000000000000" + "0800000000000000"
                        + "0100000000000000020000000000000004000000000300000000000000040000000500000000000000060000000000000000"
                        + "010009000000000000000a000000000000000200000001");
        assertThat(Feature.decode(new byte[] {0, 4})).containsExactly(Feature.EXCHANGE);
    }

    @Test
    void connectionHellosKeepTheirBytes() throws MalformedMessageException {
        assertRecorded(new ConnectionHello(ConnectionHello.Role.CONTROL, 0, SESSION), "5341454c010000007766554433221100ffeeddccbbaa9988");
        assertRecorded(new ConnectionHello(ConnectionHello.Role.DATA, 200, SESSION), "5341454c010001c87766554433221100ffeeddccbbaa9988");
    }

    private static Acquire acquire(AccessRight right, LeaseMode mode, boolean wholeChunk) {
        return new Acquire(1, 2, AccessBits.mask(Set.of(right)), mode, 3, 4, 5, 6, wholeChunk);
    }

    private static Reported reported(LeaseBacking backing) {
        return new Reported(new NodeReport(1, 2, 3, backing, new NodeReport.Memory(4, 5, 6, 7, 8, 9),
                new NodeReport.InUse(10, 11, 12, 13, 14, 15), new NodeReport.Activity(16, 17, 18, 19, 20, 21, 22, 23, 24)));
    }

    private static void assertRecorded(ControlMessage message, String hex) throws MalformedMessageException {
        byte[] bytes = new byte[ControlCodec.MESSAGE_BYTES];
        int length = ControlCodec.encode(REQUEST_ID, message, MemorySegment.ofArray(bytes));
        assertThat(HexFormat.of().formatHex(bytes, 0, length)).isEqualTo(hex);
        ControlCodec.Frame decoded = ControlCodec.decode(MemorySegment.ofArray(HexFormat.of().parseHex(hex)));
        assertThat(decoded.requestId()).isEqualTo(REQUEST_ID);
        assertThat(decoded.message()).isEqualTo(message);
    }

    private static void assertRecorded(ConnectionHello hello, String hex) throws MalformedMessageException {
        assertThat(HexFormat.of().formatHex(hello.encode())).isEqualTo(hex);
        assertThat(ConnectionHello.decode(HexFormat.of().parseHex(hex))).isEqualTo(hello);
    }

    @Test
    void theMessagesOfMovesKeepTheirBytes() throws MalformedMessageException {
        List<Listing> listings = List.of(new Listing(1, 2, true, "a:1"));
        assertRecorded(new ControlMessage.ReadRoster(1),
                "044c270014000000080706050403020101000000");
        assertRecorded(new ControlMessage.WriteRoster(listings),
                "044c2800220000000807060504030201010001000200000000000000010300613a31");
        assertRecorded(new ControlMessage.RosterPage(3, listings),
                "044c92002a00000008070605040302010300000000000000010001000200000000000000010300613a31");
        assertRecorded(new ControlMessage.Seal(1, 2, true),
                "044c29002100000008070605040302010100000000000000020000000000000001");
        assertRecorded(new ControlMessage.Unseal(1, 2),
                "044c2a0020000000080706050403020101000000000000000200000000000000");
        assertRecorded(new ControlMessage.Forward(1, 2, 3, 4, 5, 6),
                "044c2b004000000008070605040302010100000000000000020000000000000003000000000000000400000000000000"
                        + "05000000000000000600000000000000");
    }

    /// These are newer than 0.3.0.
    @Test
    void theMessagesOfAClustersIdentityKeepTheirBytes() throws MalformedMessageException {
        Listing listing = new Listing(1, 2, true, "a:1");
        String listed = "01000200000000000000010300613a31";
        assertRecorded(new ControlMessage.ReadStanding(), "044c2e00100000000807060504030201");
        assertRecorded(new ControlMessage.Enrol(3, List.of(listing)), "044c2f002a0000000807060504030201" + "03000000000000000100" + listed);
        assertRecorded(new ControlMessage.Relist(3, -1, listing, true),
                "044c3000310000000807060504030201" + "0300000000000000ffffffffffffffff" + listed + "01");
        assertRecorded(new ControlMessage.Standing(3, "c", 4, true, 5, "b:2", 6, listing), "044c9500450000000807060504030201"
                + "0300000000000000" + "010063" + "0400000000000000" + "0105000000" + "0300623a32" + "0600000000000000" + listed);
        assertThat(Feature.decode(new byte[] {0, 0x40})).containsExactly(Feature.STANDING);
        assertThat(Listing.discarded(1, 2).version()).isEqualTo(0x2_ffff_ffffL);
    }

    /// These are newer than 0.4.0.
    @Test
    void theMessagesOfIntroductionsKeepTheirBytes() throws MalformedMessageException {
        List<Listing> listings = List.of(new Listing(1, 2, true, "a:1"));
        String listed = "010001000200000000000000010300613a31";
        assertRecorded(new ControlMessage.ReadPeers(1), "044c340014000000080706050403020101000000");
        assertRecorded(new ControlMessage.Introduce(listings), "044c3500220000000807060504030201" + listed);
        assertRecorded(new ControlMessage.ClaimName(Kind.HEAP, "a", false), "044c3600150000000807060504030201" + "0101006100");
        assertRecorded(new ControlMessage.PeerPage(true, 2, false, true, listings),
                "044c9800290000000807060504030201" + "01020000000001" + listed);
        assertRecorded(new ControlMessage.NameOwner(true), "044c990011000000080706050403020101");
        assertThat(Feature.decode(new byte[] {0, 0, 4})).containsExactly(Feature.INTRODUCTIONS);
    }

    @Test
    void theMessagesOfLocksAndOfTheWaitForMemory() throws MalformedMessageException {
        String one = "0100000000000000";
        String two = "0200000000000000";
        assertRecorded(new ControlMessage.LeaseLock("a", 1, 2, 1, 3, 2),
                "044c3700370000000807060504030201" + "010061" + one + two + one + "03000000" + two);
        assertRecorded(new ControlMessage.LockLeased(1, 2, true, new ControlMessage.Granted(1, 2, 1, 3, 3, 3, 3, 2, 1, 3, 2, 1)),
                "044c9a006d0000000807060504030201" + one + two + "01" + one + two + one + "03000000".repeat(4) + two + one
                        + "03000000" + two + one);
        assertRecorded(new ControlMessage.AwaitMemory(new ControlMessage.AllocateExtent(1, HeapKind.DATA, 2, 1)),
                "044c3800290000000807060504030201" + one + "01" + two + one);
        assertThat(Feature.decode(new byte[] {0, 0, 16})).containsExactly(Feature.LOCKS);
    }

    @Test
    void theMessagesOfExtensions() throws MalformedMessageException {
        String one = "0100000000000000";
        String two = "0200000000000000";
        assertRecorded(new ControlMessage.Extend(List.of(new ControlMessage.WordChange(3, 1, 2))),
                "044c3900260000000807060504030201" + "0100" + "03000000" + one + two);
        assertRecorded(new ControlMessage.Extended(List.of(1L, 2L)), "044c9b00220000000807060504030201" + "0200" + one + two);
        assertThat(Feature.decode(new byte[] {0, 0, 32})).containsExactly(Feature.RENEWALS);
    }

    @Test
    void theOfferOfMachinesKeepsItsBit() {
        assertThat(Feature.decode(new byte[] {0, 0, 0, 0, 1})).containsExactly(Feature.MACHINES);
    }

    @Test
    void theOfferOfCompoundCallsKeepsItsBit() {
        assertThat(Feature.decode(new byte[] {0, 0, 0, 32})).containsExactly(Feature.COMPOUND_CALLS);
    }

    @Test
    void viewsAreAsRecorded() throws MalformedMessageException {
        assertRecorded(new ControlMessage.View(1, true, new UUID(2, 3)),
                "044c3a00290000000807060504030201" + "0100000000000000" + "01" + "0200000000000000" + "0300000000000000");
        assertRecorded(new ControlMessage.Viewed("s", "o", true, 1, 2, 3),
                "044c9c002b0000000807060504030201" + "010073" + "01006f" + "01" + "01000000" + "0200000000000000" + "0300000000000000");
        assertThat(Feature.decode(new byte[] {0, 0, 64})).containsExactly(Feature.VIEWS);
    }

    @Test
    void theRequestForTheHolderOfALockKeepsItsBytes() throws MalformedMessageException {
        assertRecorded(new ControlMessage.ReadHolder("a"), "044c3b00130000000807060504030201" + "010061");
        assertThat(Feature.decode(new byte[] {0, 0, -128})).containsExactly(Feature.LOCK_HOLDERS);
    }

    @Test
    void lookupsKeepTheirBytes() throws MalformedMessageException {
        List<RootWord> words = List.of(new RootWord(3, 4));
        String word = "0100" + "03000000" + "0400000000000000";
        assertRecorded(new ControlMessage.LookUp(Kind.HEAP, "a", true, false, true, 8, ByteBuffer.wrap(new byte[] {7}),
                List.of(new ControlMessage.NewHeap("@", 2, true, words))), "044c3c003a0000000807060504030201" + "01010061" + "010001"
                + "08000000" + "010007" + "0100" + "010040" + "0200000000000000" + "01" + word);
        assertRecorded(new ControlMessage.EnterName(Kind.HEAP, "a", 1, 2, true),
                "044c3d00250000000807060504030201" + "01010061" + "0100000000000000" + "0200000000000000" + "01");
        assertRecorded(new ControlMessage.DestroyKind("a", 1, "k"),
                "044c3e001e0000000807060504030201" + "010061" + "0100000000000000" + "01006b");
        assertRecorded(new ControlMessage.DestroyLife(Kind.NAMED, "a", 1),
                "044c3f001c0000000807060504030201" + "00010061" + "0100000000000000");
        assertRecorded(new ControlMessage.LookedUp(new ControlMessage.Standing(0, "", 0, false, 0, "", 0, new Listing(0, 0, false, "")),
                true, false, 5, true, false,
                List.of(new ControlMessage.SeenHeap("@", new ControlMessage.Heap(1, 2, 3, false), 6, 7, words))),
                "044c9d00860000000807060504030201" + "00".repeat(46) + "0100" + "0500000000000000" + "0100" + "0100" + "010040"
                        + "0100000000000000" + "0200000000000000" + "0300000000000000" + "00" + "0600000000000000" + "0700000000000000"
                        + word);
        assertThat(Feature.decode(new byte[] {0, 0, 0, 4})).containsExactly(Feature.LOOKUPS);
    }

    @Test
    void theOfferToRemoveExpiredEntriesKeepsItsBit() {
        assertThat(Feature.decode(new byte[] {0, 0, 0, 1})).containsExactly(Feature.EXPIRY);
        assertThat(Feature.decode(Feature.encode(false, true, false))).contains(Feature.EXPIRY);
    }
}
