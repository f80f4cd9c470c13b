package io.leasehold.lease.internal.protocol;

import io.leasehold.lease.AccessPolicy.Kind;
import io.leasehold.lease.HeapKind;
import io.leasehold.lease.LeaseBacking;
import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.NameEntry;
import io.leasehold.lease.NodeReport;
import io.leasehold.lease.internal.names.Listing;
import io.leasehold.lease.internal.protocol.ControlMessage.Acquire;
import io.leasehold.lease.internal.protocol.ControlMessage.AcquireAll;
import io.leasehold.lease.internal.protocol.ControlMessage.AcquireIn;
import io.leasehold.lease.internal.protocol.ControlMessage.Activate;
import io.leasehold.lease.internal.protocol.ControlMessage.AddWriter;
import io.leasehold.lease.internal.protocol.ControlMessage.AdminRequest;
import io.leasehold.lease.internal.protocol.ControlMessage.Allocate;
import io.leasehold.lease.internal.protocol.ControlMessage.AllocateAs;
import io.leasehold.lease.internal.protocol.ControlMessage.AllocateExtent;
import io.leasehold.lease.internal.protocol.ControlMessage.AllocateLeased;
import io.leasehold.lease.internal.protocol.ControlMessage.AllocatePooled;
import io.leasehold.lease.internal.protocol.ControlMessage.Allocated;
import io.leasehold.lease.internal.protocol.ControlMessage.AwaitMemory;
import io.leasehold.lease.internal.protocol.ControlMessage.Beat;
import io.leasehold.lease.internal.protocol.ControlMessage.BeatReply;
import io.leasehold.lease.internal.protocol.ControlMessage.BeginSweep;
import io.leasehold.lease.internal.protocol.ControlMessage.ClaimName;
import io.leasehold.lease.internal.protocol.ControlMessage.ClientPage;
import io.leasehold.lease.internal.protocol.ControlMessage.Count;
import io.leasehold.lease.internal.protocol.ControlMessage.CountUnregistered;
import io.leasehold.lease.internal.protocol.ControlMessage.DestroyHeap;
import io.leasehold.lease.internal.protocol.ControlMessage.DestroyHeapById;
import io.leasehold.lease.internal.protocol.ControlMessage.Done;
import io.leasehold.lease.internal.protocol.ControlMessage.DropSide;
import io.leasehold.lease.internal.protocol.ControlMessage.EndSweep;
import io.leasehold.lease.internal.protocol.ControlMessage.Enrol;
import io.leasehold.lease.internal.protocol.ControlMessage.Exchange;
import io.leasehold.lease.internal.protocol.ControlMessage.Extend;
import io.leasehold.lease.internal.protocol.ControlMessage.Extended;
import io.leasehold.lease.internal.protocol.ControlMessage.Failed;
import io.leasehold.lease.internal.protocol.ControlMessage.Forward;
import io.leasehold.lease.internal.protocol.ControlMessage.Free;
import io.leasehold.lease.internal.protocol.ControlMessage.FreeNamed;
import io.leasehold.lease.internal.protocol.ControlMessage.Goodbye;
import io.leasehold.lease.internal.protocol.ControlMessage.Granted;
import io.leasehold.lease.internal.protocol.ControlMessage.GrantedAll;
import io.leasehold.lease.internal.protocol.ControlMessage.Heap;
import io.leasehold.lease.internal.protocol.ControlMessage.HeapUse;
import io.leasehold.lease.internal.protocol.ControlMessage.Hello;
import io.leasehold.lease.internal.protocol.ControlMessage.Identified;
import io.leasehold.lease.internal.protocol.ControlMessage.Identify;
import io.leasehold.lease.internal.protocol.ControlMessage.Introduce;
import io.leasehold.lease.internal.protocol.ControlMessage.KeyRequest;
import io.leasehold.lease.internal.protocol.ControlMessage.Keys;
import io.leasehold.lease.internal.protocol.ControlMessage.LeaseKey;
import io.leasehold.lease.internal.protocol.ControlMessage.LeaseLock;
import io.leasehold.lease.internal.protocol.ControlMessage.ListClients;
import io.leasehold.lease.internal.protocol.ControlMessage.ListNames;
import io.leasehold.lease.internal.protocol.ControlMessage.LockLeased;
import io.leasehold.lease.internal.protocol.ControlMessage.MarkLive;
import io.leasehold.lease.internal.protocol.ControlMessage.MemoryRequest;
import io.leasehold.lease.internal.protocol.ControlMessage.MoreKeys;
import io.leasehold.lease.internal.protocol.ControlMessage.NameOwner;
import io.leasehold.lease.internal.protocol.ControlMessage.Named;
import io.leasehold.lease.internal.protocol.ControlMessage.Names;
import io.leasehold.lease.internal.protocol.ControlMessage.Notices;
import io.leasehold.lease.internal.protocol.ControlMessage.OpenHeap;
import io.leasehold.lease.internal.protocol.ControlMessage.OpenNamed;
import io.leasehold.lease.internal.protocol.ControlMessage.OpenSide;
import io.leasehold.lease.internal.protocol.ControlMessage.OtherGrant;
import io.leasehold.lease.internal.protocol.ControlMessage.PeerPage;
import io.leasehold.lease.internal.protocol.ControlMessage.PollNotices;
import io.leasehold.lease.internal.protocol.ControlMessage.Range;
import io.leasehold.lease.internal.protocol.ControlMessage.ReadHeapUse;
import io.leasehold.lease.internal.protocol.ControlMessage.ReadPeers;
import io.leasehold.lease.internal.protocol.ControlMessage.ReadRoster;
import io.leasehold.lease.internal.protocol.ControlMessage.ReadStanding;
import io.leasehold.lease.internal.protocol.ControlMessage.ReadWallClock;
import io.leasehold.lease.internal.protocol.ControlMessage.Reason;
import io.leasehold.lease.internal.protocol.ControlMessage.RecallWriters;
import io.leasehold.lease.internal.protocol.ControlMessage.Relinquish;
import io.leasehold.lease.internal.protocol.ControlMessage.Relist;
import io.leasehold.lease.internal.protocol.ControlMessage.RemoveWriter;
import io.leasehold.lease.internal.protocol.ControlMessage.RenameNamed;
import io.leasehold.lease.internal.protocol.ControlMessage.ReplaceNamed;
import io.leasehold.lease.internal.protocol.ControlMessage.Report;
import io.leasehold.lease.internal.protocol.ControlMessage.Reported;
import io.leasehold.lease.internal.protocol.ControlMessage.Retire;
import io.leasehold.lease.internal.protocol.ControlMessage.RetireAs;
import io.leasehold.lease.internal.protocol.ControlMessage.RosterPage;
import io.leasehold.lease.internal.protocol.ControlMessage.Seal;
import io.leasehold.lease.internal.protocol.ControlMessage.SideKey;
import io.leasehold.lease.internal.protocol.ControlMessage.Standing;
import io.leasehold.lease.internal.protocol.ControlMessage.SweepBegun;
import io.leasehold.lease.internal.protocol.ControlMessage.SweepEnd;
import io.leasehold.lease.internal.protocol.ControlMessage.Unprotect;
import io.leasehold.lease.internal.protocol.ControlMessage.Unprotected;
import io.leasehold.lease.internal.protocol.ControlMessage.Unseal;
import io.leasehold.lease.internal.protocol.ControlMessage.Upgrade;
import io.leasehold.lease.internal.protocol.ControlMessage.WallClock;
import io.leasehold.lease.internal.protocol.ControlMessage.Welcome;
import io.leasehold.lease.internal.protocol.ControlMessage.Wish;
import io.leasehold.lease.internal.protocol.ControlMessage.WordChange;
import io.leasehold.lease.internal.protocol.ControlMessage.WriteRoster;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/// The bytes of [ControlMessage]s. One message is one SEND of up to [#MESSAGE_BYTES] bytes, little-endian, without padding:
///
/// ```
///  0            2        3       4          8                 16
/// +------------+--------+-------+----------+------------------+-----------------
/// | "L" version| opcode | flags | length   |   request id     | body …
/// |  u16       |  u8    | u8, 0 |  u32     |   u64            |
/// +------------+--------+-------+----------+------------------+-----------------
/// ```
///
/// `length` counts header and body, and is what was received. The body holds the fields of the record in their order: `long` as u64,
/// `int` as u32, `boolean` as u8 (0 or 1), an enum as its [WireCode] in a u8, a [UUID] as two u64 (the more significant first), text as a
/// u16 number of bytes and UTF-8, a list as a u16 number of elements and the elements, a record as its fields.
///
/// | opcode | request | opcode | reply |
/// |---|---|---|---|
/// | 1 | Hello | 129 | Welcome |
/// | 2 | Activate | 130 | Keys |
/// | 3 | MoreKeys | 131 | Granted |
/// | 4 | Acquire | 132 | Done |
/// | 5 | Relinquish | 133 | BeatReply |
/// | 6 | Beat | 134 | Allocated |
/// | 7 | Allocate | 135 | Named |
/// | 8 | Free | 136 | Heap |
/// | 9 | OpenNamed | 137 | Unprotected |
/// | 10 | FreeNamed | 138 | Failed |
/// | 11 | OpenHeap | 139 | Reported |
/// | 12 | AllocateExtent | 140 | GrantedAll |
/// | 13 | Retire | 141 | Identified |
/// | 14 | DestroyHeap | 142 | Notices |
/// | 15 | Unprotect | 143 | SweepBegun |
/// | 16 | Goodbye | 144 | Count |
/// | 17 | RenameNamed | 145 | Names |
/// | 18 | Report | 146 | RosterPage |
/// | 19 | AcquireAll | 147 | ClientPage |
/// | 20 | AcquireIn | 148 | WallClock |
/// | 21 | Identify | 149 | Standing |
/// | 22 | ReplaceNamed | 150 | HeapUse |
/// | 23 | DestroyHeapById | 151 | SideKey |
/// | 24 | PollNotices | 152 | PeerPage |
/// | 25 | AddWriter | 153 | NameOwner |
/// | 26 | RemoveWriter | 154 | LockLeased |
/// | 27 | AllocateAs | 155 | Extended |
/// | 28 | RetireAs | | |
/// | 29 | CountUnregistered | | |
/// | 30 | BeginSweep | | |
/// | 31 | RecallWriters | | |
/// | 32 | MarkLive | | |
/// | 33 | EndSweep | | |
/// | 34 | ListNames | | |
/// | 35 | AllocatePooled | | |
/// | 36 | AllocateLeased | | |
/// | 37 | Upgrade | | |
/// | 38 | Exchange | | |
/// | 39 | ReadRoster | | |
/// | 40 | WriteRoster | | |
/// | 41 | Seal | | |
/// | 42 | Unseal | | |
/// | 43 | Forward | | |
/// | 44 | ListClients | | |
/// | 45 | ReadWallClock | | |
/// | 46 | ReadStanding | | |
/// | 47 | Enrol | | |
/// | 48 | Relist | | |
/// | 49 | ReadHeapUse | | |
/// | 50 | OpenSide | | |
/// | 51 | DropSide | | |
/// | 52 | ReadPeers | | |
/// | 53 | Introduce | | |
/// | 54 | ClaimName | | |
/// | 55 | LeaseLock | | |
/// | 56 | AwaitMemory | | |
/// | 57 | Extend | | |
///
/// A node drops the connection at an unknown opcode, so a client sends requests from 20 on only if the node offers their [Feature].
public final class ControlCodec {
    /// Longest message; the size of every send and receive buffer of a control queue pair.
    public static final int MESSAGE_BYTES = 4096;
    /// Receives that each side keeps posted on a control queue pair. Over TCP and shared memory a node begins with fewer.
    public static final int RECEIVES = 64;
    /// Requests that a client may have on the way; fewer than [#RECEIVES], so that the other side always has a receive ready.
    public static final int REQUESTS_MAX = 32;
    /// Request ids whose replies the node remembers for each session.
    public static final int REPLIES_REMEMBERED = 256;

    /// Most keys in one [Keys].
    public static final int KEYS_MAX = 320;
    /// Most leases that one [AcquireAll] asks for.
    public static final int GRANTS_MAX = 128;
    /// Most leases in one [Relinquish].
    public static final int LEASES_MAX = 500;
    /// Most leases that one [Exchange] relinquishes.
    public static final int RELEASED_MAX = 64;
    /// Most words in one [Extend].
    public static final int WORDS_MAX = 200;
    /// Most ranges in one [Retire].
    public static final int RANGES_MAX = 250;
    /// Most writers, and most heaps, in one [Notices].
    public static final int NOTICES_MAX = 128;
    /// Most names in one response, which has room for so many of the longest.
    public static final int NAMES_MAX = 15;
    /// Longest name or principal, in bytes of UTF-8.
    static final int NAME_BYTES_MAX = 255;
    /// Longest detail of a failure, in bytes of UTF-8.
    static final int DETAIL_BYTES_MAX = 1024;

    public static final int HEADER_BYTES = 16;
    static final int VERSION = 'L' << 8 | 4;
    static final int LENGTH_OFFSET = 4;

    private ControlCodec() {
    }

    /// A message and the id of the request that it is, or answers.
    public record Frame(long requestId, ControlMessage message) {
    }

    /// Writes `message` to the start of `into`.
    ///
    /// @return its length in bytes
    /// @throws IllegalArgumentException if a list or a text is longer than the limits above
    public static int encode(long requestId, ControlMessage message, MemorySegment into) {
        MessageWriter writer = new MessageWriter(into, 0);
        writer.u16(VERSION).u8(opcode(message)).u8(0).u32(0).u64(requestId);
        switch (message) {
            case ControlMessage.Request request -> writeRequest(request, writer);
            case ControlMessage.Reply reply -> writeReply(reply, writer);
        }
        new MessageWriter(into, LENGTH_OFFSET).u32(writer.position());
        return writer.position();
    }

    /// Reads the message that fills `from`.
    public static Frame decode(MemorySegment from) throws MalformedMessageException {
        MessageReader reader = new MessageReader(from, 0);
        int version = reader.u16();
        if (version != VERSION) {
            throw new MalformedMessageException("message starts with 0x" + Integer.toHexString(version) + ", expected 0x"
                    + Integer.toHexString(VERSION) + ": another version, or no peer of ours");
        }
        int opcode = reader.u8();
        int flags = reader.u8();
        int length = reader.u32();
        long requestId = reader.u64();
        if (flags != 0) {
            throw new MalformedMessageException("unknown flags 0x" + Integer.toHexString(flags));
        }
        if (length != from.byteSize()) {
            throw new MalformedMessageException("message says " + length + " bytes, but has " + from.byteSize());
        }
        ControlMessage message = opcode < Opcode.FIRST_REPLY ? readRequest(opcode, reader) : readReply(opcode, reader);
        reader.end();
        return new Frame(requestId, message);
    }

    /// The detail of a [Failed], cut to what fits.
    public static String detail(String text) {
        // A char takes up to 3 bytes; a text that may be too long is cut where it surely fits, and not inside a pair.
        int max = DETAIL_BYTES_MAX / 3;
        if (text.length() <= max) {
            return text;
        }
        return text.substring(0, Character.isHighSurrogate(text.charAt(max - 1)) ? max - 1 : max);
    }

    /// A switch loads the classes of all its cases, so each group of requests has its own, here and for writing.
    private static int opcode(ControlMessage message) {
        return switch (message) {
            case KeyRequest request -> opcodeOfKeyRequest(request);
            case MemoryRequest request -> opcodeOfMemoryRequest(request);
            case AdminRequest request -> opcodeOfAdminRequest(request);
            case ControlMessage.Reply reply -> opcode(reply);
            case Hello _ -> Opcode.HELLO;
            case Activate _ -> Opcode.ACTIVATE;
            case MoreKeys _ -> Opcode.MORE_KEYS;
            case OpenSide _ -> Opcode.OPEN_SIDE;
            case DropSide _ -> Opcode.DROP_SIDE;
            case Extend _ -> Opcode.EXTEND;
            case Relinquish _ -> Opcode.RELINQUISH;
            case Beat _ -> Opcode.BEAT;
            case OpenNamed _ -> Opcode.OPEN_NAMED;
            case OpenHeap _ -> Opcode.OPEN_HEAP;
            case Goodbye _ -> Opcode.GOODBYE;
            case Identify _ -> Opcode.IDENTIFY;
            case PollNotices _ -> Opcode.POLL_NOTICES;
            case AddWriter _ -> Opcode.ADD_WRITER;
            case ReadRoster _ -> Opcode.READ_ROSTER;
            case ReadStanding _ -> Opcode.READ_STANDING;
            case ReadPeers _ -> Opcode.READ_PEERS;
            case ClaimName _ -> Opcode.CLAIM_NAME;
        };
    }

    private static int opcodeOfKeyRequest(KeyRequest request) {
        return switch (request) {
            case Acquire _ -> Opcode.ACQUIRE;
            case Unprotect _ -> Opcode.UNPROTECT;
            case AcquireAll _ -> Opcode.ACQUIRE_ALL;
            case AcquireIn _ -> Opcode.ACQUIRE_IN;
            case AllocateLeased _ -> Opcode.ALLOCATE_LEASED;
            case Upgrade _ -> Opcode.UPGRADE;
            case Exchange _ -> Opcode.EXCHANGE;
            case LeaseLock _ -> Opcode.LEASE_LOCK;
        };
    }

    private static int opcodeOfMemoryRequest(MemoryRequest request) {
        return switch (request) {
            case Allocate _ -> Opcode.ALLOCATE;
            case Free _ -> Opcode.FREE;
            case FreeNamed _ -> Opcode.FREE_NAMED;
            case AllocateExtent _ -> Opcode.ALLOCATE_EXTENT;
            case Retire _ -> Opcode.RETIRE;
            case DestroyHeap _ -> Opcode.DESTROY_HEAP;
            case RenameNamed _ -> Opcode.RENAME_NAMED;
            case ReplaceNamed _ -> Opcode.REPLACE_NAMED;
            case DestroyHeapById _ -> Opcode.DESTROY_HEAP_BY_ID;
            case RemoveWriter _ -> Opcode.REMOVE_WRITER;
            case AllocateAs _ -> Opcode.ALLOCATE_AS;
            case RetireAs _ -> Opcode.RETIRE_AS;
            case CountUnregistered _ -> Opcode.COUNT_UNREGISTERED;
            case BeginSweep _ -> Opcode.BEGIN_SWEEP;
            case RecallWriters _ -> Opcode.RECALL_WRITERS;
            case MarkLive _ -> Opcode.MARK_LIVE;
            case EndSweep _ -> Opcode.END_SWEEP;
            case AllocatePooled _ -> Opcode.ALLOCATE_POOLED;
            case AwaitMemory _ -> Opcode.AWAIT_MEMORY;
        };
    }

    private static int opcodeOfAdminRequest(AdminRequest request) {
        return switch (request) {
            case Report _ -> Opcode.REPORT;
            case ListNames _ -> Opcode.LIST_NAMES;
            case ListClients _ -> Opcode.LIST_CLIENTS;
            case ReadWallClock _ -> Opcode.READ_WALL_CLOCK;
            case ReadHeapUse _ -> Opcode.READ_HEAP_USE;
            case WriteRoster _ -> Opcode.WRITE_ROSTER;
            case Enrol _ -> Opcode.ENROL;
            case Relist _ -> Opcode.RELIST;
            case Introduce _ -> Opcode.INTRODUCE;
            case Seal _ -> Opcode.SEAL;
            case Unseal _ -> Opcode.UNSEAL;
            case Forward _ -> Opcode.FORWARD;
        };
    }

    private static int opcode(ControlMessage.Reply reply) {
        return switch (reply) {
            case RosterPage _ -> Opcode.ROSTER_PAGE;
            case Standing _ -> Opcode.STANDING;
            case Welcome _ -> Opcode.WELCOME;
            case Keys _ -> Opcode.KEYS;
            case Granted _ -> Opcode.GRANTED;
            case Done _ -> Opcode.DONE;
            case BeatReply _ -> Opcode.BEAT_REPLY;
            case Allocated _ -> Opcode.ALLOCATED;
            case Named _ -> Opcode.NAMED;
            case Heap _ -> Opcode.HEAP;
            case Unprotected _ -> Opcode.UNPROTECTED;
            case Failed _ -> Opcode.FAILED;
            case Reported _ -> Opcode.REPORTED;
            case GrantedAll _ -> Opcode.GRANTED_ALL;
            case Identified _ -> Opcode.IDENTIFIED;
            case Notices _ -> Opcode.NOTICES;
            case SweepBegun _ -> Opcode.SWEEP_BEGUN;
            case Count _ -> Opcode.COUNT;
            case Names _ -> Opcode.NAMES;
            case ClientPage _ -> Opcode.CLIENT_PAGE;
            case WallClock _ -> Opcode.WALL_CLOCK;
            case HeapUse _ -> Opcode.HEAP_USE;
            case PeerPage _ -> Opcode.PEER_PAGE;
            case NameOwner _ -> Opcode.NAME_OWNER;
            case LockLeased _ -> Opcode.LOCK_LEASED;
            case SideKey _ -> Opcode.SIDE_KEY;
            case Extended _ -> Opcode.EXTENDED;
        };
    }

    private static void writeRequest(ControlMessage.Request request, MessageWriter writer) {
        switch (request) {
            case KeyRequest grouped -> writeKeyRequest(grouped, writer);
            case MemoryRequest grouped -> writeMemoryRequest(grouped, writer);
            case AdminRequest grouped -> writeAdminRequest(grouped, writer);
            case Hello(UUID session, String principal, long epoch) -> writer.u64(session.getMostSignificantBits())
                    .u64(session.getLeastSignificantBits()).text(principal, NAME_BYTES_MAX).u64(epoch);
            case Activate(int index, int generation) -> writer.u32(index).u32(generation);
            case MoreKeys(int generation, int from) -> writer.u32(generation).u32(from);
            case Relinquish(List<Long> leases) -> writeIds(leases, LEASES_MAX, "leases", writer);
            case Beat(long clientNanos) -> writer.u64(clientNanos);
            case OpenNamed(String name, long bytes, boolean create) ->
                writer.text(name, NAME_BYTES_MAX).u64(bytes).bool(create);
            case OpenHeap(String name, long bytes, boolean create) ->
                writer.text(name, NAME_BYTES_MAX).u64(bytes).bool(create);
            case Goodbye(), ReadStanding() -> { }
            case Identify(OpenNamed open) -> writeRequest(open, writer);
            case PollNotices(Beat beat) -> writeRequest(beat, writer);
            case AddWriter(long heap, long number) -> writer.u64(heap).u64(number);
            case ReadRoster(int from) -> writer.u32(from);
            case ReadPeers(int from) -> writer.u32(from);
            case ClaimName claim -> writer.bool(claim.kind() == Kind.HEAP).text(claim.name(), NAME_BYTES_MAX).bool(claim.isForCluster());
            case OpenSide(int index, long lease) -> writer.u32(index).u64(lease);
            case DropSide(int index) -> writer.u32(index);
            case Extend(List<WordChange> changes) -> {
                writer.count(changes.size(), WORDS_MAX, "words");
                changes.forEach(change -> writer.u32(change.word()).u64(change.expected()).u64(change.desired()));
            }
        }
    }

    private static void writeKeyRequest(KeyRequest request, MessageWriter writer) {
        switch (request) {
            case Acquire acquire -> writeAcquire(acquire, writer);
            case AcquireAll(Acquire first, List<Range> others) -> {
                writeAcquire(first, writer);
                writeRanges(others, GRANTS_MAX - 1, writer);
            }
            case Exchange exchange -> writeExchange(exchange, writer);
            case Unprotect() -> { }
            case AcquireIn(long allocation, Acquire first, List<Range> others) ->
                writeRequest(new AcquireAll(first, others), writer.u64(allocation));
            case LeaseLock lock -> writeLock(lock, writer);
            case AllocateLeased(String hint, Acquire acquire) -> writeAcquire(acquire, writer.text(hint, NAME_BYTES_MAX));
            case Upgrade(long lease, int access, LeaseMode mode, long term, long patience) ->
                writer.u64(lease).u32(access).u8(WireCode.of(mode)).u64(term).u64(patience);
        }
    }

    private static void writeMemoryRequest(MemoryRequest request, MessageWriter writer) {
        switch (request) {
            case Allocate(long bytes) -> writer.u64(bytes);
            case Free(long offset) -> writer.u64(offset);
            case FreeNamed(String name) -> writer.text(name, NAME_BYTES_MAX);
            case AllocateExtent(long heap, HeapKind kind, long min, long preferred) ->
                writer.u64(heap).u8(WireCode.of(kind)).u64(min).u64(preferred);
            case Retire(long heap, List<Range> ranges) -> writeRanges(ranges, RANGES_MAX, writer.u64(heap));
            case DestroyHeap(String name) -> writer.text(name, NAME_BYTES_MAX);
            case RenameNamed(String from, String name) -> writer.text(from, NAME_BYTES_MAX).text(name, NAME_BYTES_MAX);
            case ReplaceNamed(RenameNamed rename, long lease) -> {
                writeRequest(rename, writer);
                writer.u64(lease);
            }
            case DestroyHeapById(long heap) -> writer.u64(heap);
            case RemoveWriter(long number, boolean isClean) -> writer.u64(number).bool(isClean);
            case AllocateAs as -> writeRequest(as.allocate(), writer.u64(as.writer()).bool(as.isSpare()));
            case AwaitMemory(AllocateExtent wanted) -> writeRequest(wanted, writer);
            case RetireAs(long number, Retire retire) -> writeRequest(retire, writer.u64(number));
            case CountUnregistered(long heap) -> writer.u64(heap);
            case BeginSweep(long heap, boolean isUrgent) -> writer.u64(heap).bool(isUrgent);
            case RecallWriters(long heap, long sweep, boolean isNew) -> writer.u64(heap).u64(sweep).bool(isNew);
            case MarkLive(long heap, long sweep, List<Range> ranges) -> writeRanges(ranges, RANGES_MAX, writer.u64(heap).u64(sweep));
            case EndSweep(long heap, long sweep, SweepEnd end) -> writer.u64(heap).u64(sweep).u8(WireCode.of(end));
            case AllocatePooled(String hint, long bytes) -> writer.text(hint, NAME_BYTES_MAX).u64(bytes);
        }
    }

    private static void writeAdminRequest(AdminRequest request, MessageWriter writer) {
        switch (request) {
            case Report(), ReadWallClock() -> { }
            case WriteRoster(List<Listing> listings) -> RosterCodec.write(listings, writer);
            case Enrol(long cluster, List<Listing> listings) -> RosterCodec.write(listings, writer.u64(cluster));
            case Relist(long cluster, long expected, Listing next, boolean discards) ->
                RosterCodec.write(next, writer.u64(cluster).u64(expected)).bool(discards);
            case Introduce(List<Listing> listings) -> RosterCodec.write(listings, writer);
            case Seal(long heap, long seal, boolean isNew) -> writer.u64(heap).u64(seal).bool(isNew);
            case Unseal(long heap, long seal) -> writer.u64(heap).u64(seal);
            case Forward(long heap, long seal, long table, long offset, long expected, long word) ->
                writer.u64(heap).u64(seal).u64(table).u64(offset).u64(expected).u64(word);
            case ListNames(long after) -> writer.u64(after);
            case ListClients(long after) -> writer.u64(after);
            case ReadHeapUse(int skipped) -> writer.u32(skipped);
        }
    }

    private static void writeLock(LeaseLock lock, MessageWriter writer) {
        writer.text(lock.name(), NAME_BYTES_MAX).u64(lock.word()).u64(lock.clientMicros()).u64(lock.unitNanos()).u32(lock.units())
                .u64(lock.maxLifeNanos());
    }

    private static void writeAcquire(Acquire acquire, MessageWriter writer) {
        writer.u64(acquire.offset()).u64(acquire.lengthBytes()).u32(acquire.access()).u8(WireCode.of(acquire.mode()))
                .u64(acquire.unitNanos()).u32(acquire.units()).u64(acquire.maxLifeNanos()).u64(acquire.patienceNanos())
                .bool(acquire.wholeChunk());
    }

    private static void writeExchange(Exchange exchange, MessageWriter writer) {
        writeIds(exchange.released(), RELEASED_MAX, "leases", writer);
        writeAcquire(exchange.first(), writer.u64(exchange.allocation()));
        writer.count(exchange.others().size(), GRANTS_MAX - 1, "ranges");
        for (Wish wish : exchange.others()) {
            writer.u64(wish.offset()).u64(wish.lengthBytes()).u32(wish.access()).u8(WireCode.of(wish.mode()));
        }
    }

    private static Wish readWish(MessageReader in) throws MalformedMessageException {
        return new Wish(in.u64(), in.u64(), in.u32(), in.oneOf(LeaseMode.values(), WireCode::of));
    }

    private static void writeRanges(List<Range> ranges, int max, MessageWriter writer) {
        writer.count(ranges.size(), max, "ranges");
        for (Range range : ranges) {
            writer.u64(range.offset()).u64(range.lengthBytes());
        }
    }

    private static void writeIds(List<Long> ids, int max, String what, MessageWriter writer) {
        writer.count(ids.size(), max, what);
        ids.forEach(writer::u64);
    }

    private static void writeGranted(Granted granted, MessageWriter writer) {
        writer.u64(granted.lease()).u64(granted.offset()).u64(granted.lengthBytes()).u32(granted.key()).u32(granted.generation())
                .u32(granted.word()).u32(granted.era()).u64(granted.beginNanos()).u64(granted.unitNanos()).u32(granted.units())
                .u64(granted.endNanos()).u64(granted.nodeNanos());
    }

    private static void writeReply(ControlMessage.Reply reply, MessageWriter writer) {
        switch (reply) {
            case Welcome welcome -> writer.u64(welcome.nodeEpoch()).u32(welcome.node()).u64(welcome.sessionTermNanos())
                    .u64(welcome.maxTermNanos()).u64(welcome.dataAddress()).u64(welcome.dataBytes()).u64(welcome.wordRowAddress())
                    .u32(welcome.words()).bool(welcome.unprotectedAllowed()).u8(WireCode.of(welcome.backing()))
                    .u64(welcome.nodeNanos());
            case Keys(int wordKey, int generation, int total, int from, List<LeaseKey> keys) -> {
                writer.u32(wordKey).u32(generation).u32(total).u32(from).count(keys.size(), KEYS_MAX, "keys");
                keys.forEach(key -> writer.u64(key.lease()).u32(key.key()));
            }
            case Granted granted -> writeGranted(granted, writer);
            case Extended(List<Long> previous) -> writeIds(previous, WORDS_MAX, "words", writer);
            case GrantedAll(Granted first, List<OtherGrant> others) -> {
                writeGranted(first, writer);
                writer.count(others.size(), GRANTS_MAX - 1, "leases");
                for (OtherGrant other : others) {
                    writer.u64(other.lease()).u32(other.key()).u32(other.word()).u32(other.era()).u64(other.beginNanos());
                }
            }
            case Done() -> { }
            case BeatReply(long client, long arrived, long left) -> writer.u64(client).u64(arrived).u64(left);
            case Allocated(long offset, long bytes) -> writer.u64(offset).u64(bytes);
            case Named(long offset, long bytes, boolean created) -> writer.u64(offset).u64(bytes).bool(created);
            case Heap(long heap, long root, long bytes, boolean created) ->
                writer.u64(heap).u64(root).u64(bytes).bool(created);
            case Unprotected(int key) -> writer.u32(key);
            case SideKey(int key) -> writer.u32(key);
            case Failed(Reason reason, String detail) -> writer.u8(WireCode.of(reason)).text(detail, DETAIL_BYTES_MAX);
            case Reported(NodeReport report) -> writeReport(report, writer);
            case Identified(long allocation, Named named) -> writeReply(named, writer.u64(allocation));
            case Notices(BeatReply beat, List<Long> recalled, List<Long> heaps) -> {
                writeReply(beat, writer);
                writeIds(recalled, NOTICES_MAX, "writers", writer);
                writeIds(heaps, NOTICES_MAX, "heaps", writer);
            }
            case SweepBegun(long sweep, boolean hasGarbage, List<Range> sparse) ->
                    writeRanges(sparse, RANGES_MAX, writer.u64(sweep).bool(hasGarbage));
            case RosterPage(long digest, List<Listing> listings) -> RosterCodec.write(listings, writer.u64(digest));
            case Standing standing -> RosterCodec.write(standing, writer);
            case ClientPage page -> ClientsCodec.write(page.clients(), writer);
            case WallClock(long millis) -> writer.u64(millis);
            case PeerPage page -> RosterCodec.write(page.listings(),
                    writer.bool(page.hasPeers()).u32(page.graceMillis()).bool(page.hasOwnNames()).bool(page.hasOwnLocks()));
            case NameOwner(boolean isNode) -> writer.bool(isNode);
            case LockLeased lock -> writeGranted(lock.granted(), writer.u64(lock.allocation()).u64(lock.token()).bool(lock.hasPeers()));
            case HeapUse use -> HeapReportCodec.write(use.report(), writer);
            case Count(int count) -> writer.u32(count);
            case Names(List<NameEntry> entries, long next) -> {
                writer.count(entries.size(), NAMES_MAX, "names");
                entries.forEach(entry -> writer.bool(entry.kind() == Kind.HEAP).text(entry.name(), NAME_BYTES_MAX).u64(entry.bytes()));
                writer.u64(next);
            }
        }
    }

    private static NameEntry readName(MessageReader in) throws MalformedMessageException {
        return new NameEntry(in.bool() ? Kind.HEAP : Kind.NAMED, in.text(NAME_BYTES_MAX), in.u64());
    }

    private static void writeReport(NodeReport report, MessageWriter writer) {
        writer.u32(report.node()).u64(report.epoch()).u64(report.uptimeNanos()).u8(WireCode.of(report.backing()));
        NodeReport.Memory memory = report.memory();
        writer.u64(memory.totalBytes()).u64(memory.sessionBytes()).u64(memory.namedBytes()).u64(memory.heapBytes())
                .u64(memory.quarantinedBytes()).u64(memory.freeBytes());
        NodeReport.InUse inUse = report.inUse();
        writer.u32(inUse.sessions()).u32(inUse.sessionsMax()).u32(inUse.leases()).u32(inUse.leasesMax()).u32(inUse.keys())
                .u32(inUse.ranges());
        NodeReport.Activity activity = report.activity();
        writer.u64(activity.sessionsBegun()).u64(activity.sessionsSilent()).u64(activity.grants()).u64(activity.extensions())
                .u64(activity.expiries()).u64(activity.ends()).u64(activity.conflicts()).u64(activity.refusals())
                .u64(activity.recoveries());
    }

    private static NodeReport readReport(MessageReader in) throws MalformedMessageException {
        return new NodeReport(in.u32(), in.u64(), in.u64(), in.oneOf(LeaseBacking.values(), WireCode::of),
                new NodeReport.Memory(in.u64(), in.u64(), in.u64(), in.u64(), in.u64(), in.u64()),
                new NodeReport.InUse(in.u32(), in.u32(), in.u32(), in.u32(), in.u32(), in.u32()),
                new NodeReport.Activity(in.u64(), in.u64(), in.u64(), in.u64(), in.u64(), in.u64(), in.u64(), in.u64(), in.u64()));
    }

    private static ControlMessage readRequest(int opcode, MessageReader in) throws MalformedMessageException {
        return switch (opcode) {
            case Opcode.HELLO -> new Hello(new UUID(in.u64(), in.u64()), in.text(NAME_BYTES_MAX), in.u64());
            case Opcode.ACTIVATE -> new Activate(in.u32(), in.u32());
            case Opcode.MORE_KEYS -> new MoreKeys(in.u32(), in.u32());
            case Opcode.ACQUIRE -> readAcquire(in);
            case Opcode.ACQUIRE_ALL -> new AcquireAll(readAcquire(in), readRanges(GRANTS_MAX - 1, in));
            case Opcode.RELINQUISH -> new Relinquish(readIds(LEASES_MAX, "leases", in));
            case Opcode.BEAT -> new Beat(in.u64());
            case Opcode.ALLOCATE -> new Allocate(in.u64());
            case Opcode.FREE -> new Free(in.u64());
            case Opcode.OPEN_NAMED -> new OpenNamed(in.text(NAME_BYTES_MAX), in.u64(), in.bool());
            case Opcode.FREE_NAMED -> new FreeNamed(in.text(NAME_BYTES_MAX));
            case Opcode.OPEN_HEAP -> new OpenHeap(in.text(NAME_BYTES_MAX), in.u64(), in.bool());
            case Opcode.ALLOCATE_EXTENT -> new AllocateExtent(in.u64(), in.oneOf(HeapKind.values(), WireCode::of), in.u64(), in.u64());
            case Opcode.RETIRE -> new Retire(in.u64(), readRanges(RANGES_MAX, in));
            case Opcode.DESTROY_HEAP -> new DestroyHeap(in.text(NAME_BYTES_MAX));
            case Opcode.UNPROTECT -> new Unprotect();
            case Opcode.GOODBYE -> new Goodbye();
            case Opcode.RENAME_NAMED -> new RenameNamed(in.text(NAME_BYTES_MAX), in.text(NAME_BYTES_MAX));
            case Opcode.REPORT -> new Report();
            case Opcode.ACQUIRE_IN -> new AcquireIn(in.u64(), readAcquire(in), readRanges(GRANTS_MAX - 1, in));
            case Opcode.IDENTIFY -> new Identify((OpenNamed) readRequest(Opcode.OPEN_NAMED, in));
            case Opcode.REPLACE_NAMED -> new ReplaceNamed((RenameNamed) readRequest(Opcode.RENAME_NAMED, in), in.u64());
            case Opcode.DESTROY_HEAP_BY_ID -> new DestroyHeapById(in.u64());
            case Opcode.POLL_NOTICES -> new PollNotices(new Beat(in.u64()));
            case Opcode.ADD_WRITER -> new AddWriter(in.u64(), in.u64());
            case Opcode.REMOVE_WRITER -> new RemoveWriter(in.u64(), in.bool());
            case Opcode.ALLOCATE_AS -> new AllocateAs(in.u64(), in.bool(), (AllocateExtent) readRequest(Opcode.ALLOCATE_EXTENT, in));
            case Opcode.AWAIT_MEMORY -> new AwaitMemory((AllocateExtent) readRequest(Opcode.ALLOCATE_EXTENT, in));
            case Opcode.RETIRE_AS -> new RetireAs(in.u64(), (Retire) readRequest(Opcode.RETIRE, in));
            case Opcode.READ_ROSTER -> new ReadRoster(in.u32());
            case Opcode.WRITE_ROSTER -> new WriteRoster(RosterCodec.read(in));
            case Opcode.READ_STANDING -> new ReadStanding();
            case Opcode.ENROL -> new Enrol(in.u64(), RosterCodec.read(in));
            case Opcode.RELIST -> new Relist(in.u64(), in.u64(), RosterCodec.readListing(in), in.bool());
            case Opcode.SEAL -> new Seal(in.u64(), in.u64(), in.bool());
            case Opcode.UNSEAL -> new Unseal(in.u64(), in.u64());
            case Opcode.FORWARD -> new Forward(in.u64(), in.u64(), in.u64(), in.u64(), in.u64(), in.u64());
            case Opcode.LIST_NAMES -> new ListNames(in.u64());
            case Opcode.LIST_CLIENTS -> new ListClients(in.u64());
            case Opcode.READ_WALL_CLOCK -> new ReadWallClock();
            case Opcode.READ_PEERS -> new ReadPeers(in.u32());
            case Opcode.INTRODUCE -> new Introduce(RosterCodec.read(in));
            case Opcode.CLAIM_NAME -> new ClaimName(in.bool() ? Kind.HEAP : Kind.NAMED, in.text(NAME_BYTES_MAX), in.bool());
            case Opcode.LEASE_LOCK -> new LeaseLock(in.text(NAME_BYTES_MAX), in.u64(), in.u64(), in.u64(), in.u32(), in.u64());
            case Opcode.READ_HEAP_USE -> new ReadHeapUse(in.u32());
            case Opcode.OPEN_SIDE -> new OpenSide(in.u32(), in.u64());
            case Opcode.DROP_SIDE -> new DropSide(in.u32());
            case Opcode.EXTEND -> new Extend(in.list(WORDS_MAX, "words", word -> new WordChange(word.u32(), word.u64(), word.u64())));
            case Opcode.ALLOCATE_POOLED -> new AllocatePooled(in.text(NAME_BYTES_MAX), in.u64());
            case Opcode.ALLOCATE_LEASED -> new AllocateLeased(in.text(NAME_BYTES_MAX), readAcquire(in));
            case Opcode.UPGRADE -> new Upgrade(in.u64(), in.u32(), in.oneOf(LeaseMode.values(), WireCode::of), in.u64(), in.u64());
            case Opcode.EXCHANGE -> new Exchange(readIds(RELEASED_MAX, "leases", in), in.u64(), readAcquire(in),
                    in.list(GRANTS_MAX - 1, "ranges", ControlCodec::readWish));
            case Opcode.COUNT_UNREGISTERED -> new CountUnregistered(in.u64());
            case Opcode.BEGIN_SWEEP -> new BeginSweep(in.u64(), in.bool());
            case Opcode.RECALL_WRITERS -> new RecallWriters(in.u64(), in.u64(), in.bool());
            case Opcode.MARK_LIVE -> new MarkLive(in.u64(), in.u64(), readRanges(RANGES_MAX, in));
            case Opcode.END_SWEEP -> new EndSweep(in.u64(), in.u64(), in.oneOf(SweepEnd.values(), WireCode::of));
            default -> unknown(opcode);
        };
    }

    private static Acquire readAcquire(MessageReader in) throws MalformedMessageException {
        return new Acquire(in.u64(), in.u64(), in.u32(), in.oneOf(LeaseMode.values(), WireCode::of), in.u64(), in.u32(), in.u64(), in.u64(),
                in.bool());
    }

    private static List<Range> readRanges(int max, MessageReader in) throws MalformedMessageException {
        return in.list(max, "ranges", range -> new Range(range.u64(), range.u64()));
    }

    private static List<Long> readIds(int max, String what, MessageReader in) throws MalformedMessageException {
        return in.list(max, what, MessageReader::u64);
    }

    private static Granted readGranted(MessageReader in) throws MalformedMessageException {
        return new Granted(in.u64(), in.u64(), in.u64(), in.u32(), in.u32(), in.u32(), in.u32(), in.u64(), in.u64(), in.u32(),
                in.u64(), in.u64());
    }

    private static ControlMessage readReply(int opcode, MessageReader in) throws MalformedMessageException {
        return switch (opcode) {
            case Opcode.WELCOME -> new Welcome(in.u64(), in.u32(), in.u64(), in.u64(), in.u64(), in.u64(), in.u64(), in.u32(),
                    in.bool(), in.oneOf(LeaseBacking.values(), WireCode::of), in.u64());
            case Opcode.KEYS -> new Keys(in.u32(), in.u32(), in.u32(), in.u32(),
                    in.list(KEYS_MAX, "keys", key -> new LeaseKey(key.u64(), key.u32())));
            case Opcode.GRANTED -> readGranted(in);
            case Opcode.GRANTED_ALL -> {
                Granted first = readGranted(in);
                int count = in.count(GRANTS_MAX - 1, "leases");
                List<OtherGrant> others = new ArrayList<>(count);
                for (int i = 0; i < count; i++) {
                    others.add(new OtherGrant(in.u64(), in.u32(), in.u32(), in.u32(), in.u64()));
                }
                yield new GrantedAll(first, others);
            }
            case Opcode.DONE -> new Done();
            case Opcode.BEAT_REPLY -> new BeatReply(in.u64(), in.u64(), in.u64());
            case Opcode.ALLOCATED -> new Allocated(in.u64(), in.u64());
            case Opcode.NAMED -> new Named(in.u64(), in.u64(), in.bool());
            case Opcode.HEAP -> new Heap(in.u64(), in.u64(), in.u64(), in.bool());
            case Opcode.UNPROTECTED -> new Unprotected(in.u32());
            case Opcode.FAILED -> new Failed(in.oneOf(Reason.values(), WireCode::of), in.text(DETAIL_BYTES_MAX));
            case Opcode.REPORTED -> new Reported(readReport(in));
            case Opcode.IDENTIFIED -> new Identified(in.u64(), (Named) readReply(Opcode.NAMED, in));
            case Opcode.NOTICES -> new Notices((BeatReply) readReply(Opcode.BEAT_REPLY, in), readIds(NOTICES_MAX, "writers", in),
                    readIds(NOTICES_MAX, "heaps", in));
            case Opcode.SWEEP_BEGUN -> new SweepBegun(in.u64(), in.bool(), readRanges(RANGES_MAX, in));
            case Opcode.NAMES -> new Names(in.list(NAMES_MAX, "names", ControlCodec::readName), in.u64());
            case Opcode.ROSTER_PAGE -> new RosterPage(in.u64(), RosterCodec.read(in));
            case Opcode.STANDING -> RosterCodec.readStanding(in);
            case Opcode.CLIENT_PAGE -> new ClientPage(ClientsCodec.read(in));
            case Opcode.SIDE_KEY -> new SideKey(in.u32());
            case Opcode.EXTENDED -> new Extended(readIds(WORDS_MAX, "words", in));
            case Opcode.WALL_CLOCK -> new WallClock(in.u64());
            case Opcode.PEER_PAGE -> new PeerPage(in.bool(), in.u32(), in.bool(), in.bool(), RosterCodec.read(in));
            case Opcode.NAME_OWNER -> new NameOwner(in.bool());
            case Opcode.LOCK_LEASED -> new LockLeased(in.u64(), in.u64(), in.bool(), readGranted(in));
            case Opcode.HEAP_USE -> new HeapUse(HeapReportCodec.read(in));
            case Opcode.COUNT -> new Count(in.u32());
            default -> unknown(opcode);
        };
    }

    /// As the last arm of a switch, this gives its result the interface's type. With that of `Record` the verifier would load every arm.
    private static ControlMessage unknown(int opcode) throws MalformedMessageException {
        throw new MalformedMessageException("unknown opcode " + opcode);
    }

    /// The table above.
    static final class Opcode {
        static final int HELLO = 1;
        static final int ACTIVATE = 2;
        static final int MORE_KEYS = 3;
        static final int ACQUIRE = 4;
        static final int RELINQUISH = 5;
        static final int BEAT = 6;
        static final int ALLOCATE = 7;
        static final int FREE = 8;
        static final int OPEN_NAMED = 9;
        static final int FREE_NAMED = 10;
        static final int OPEN_HEAP = 11;
        static final int ALLOCATE_EXTENT = 12;
        static final int RETIRE = 13;
        static final int DESTROY_HEAP = 14;
        static final int UNPROTECT = 15;
        static final int GOODBYE = 16;
        static final int RENAME_NAMED = 17;
        static final int REPORT = 18;
        static final int ACQUIRE_ALL = 19;
        static final int ACQUIRE_IN = 20;
        static final int IDENTIFY = 21;
        static final int REPLACE_NAMED = 22;
        static final int DESTROY_HEAP_BY_ID = 23;
        static final int POLL_NOTICES = 24;
        static final int ADD_WRITER = 25;
        static final int REMOVE_WRITER = 26;
        static final int ALLOCATE_AS = 27;
        static final int RETIRE_AS = 28;
        static final int COUNT_UNREGISTERED = 29;
        static final int BEGIN_SWEEP = 30;
        static final int RECALL_WRITERS = 31;
        static final int MARK_LIVE = 32;
        static final int END_SWEEP = 33;
        static final int LIST_NAMES = 34;
        static final int ALLOCATE_POOLED = 35;
        static final int ALLOCATE_LEASED = 36;
        static final int UPGRADE = 37;
        static final int EXCHANGE = 38;
        static final int READ_ROSTER = 39;
        static final int WRITE_ROSTER = 40;
        static final int SEAL = 41;
        static final int UNSEAL = 42;
        static final int FORWARD = 43;
        static final int LIST_CLIENTS = 44;
        static final int READ_WALL_CLOCK = 45;
        static final int READ_STANDING = 46;
        static final int ENROL = 47;
        static final int RELIST = 48;
        static final int READ_HEAP_USE = 49;
        static final int OPEN_SIDE = 50;
        static final int DROP_SIDE = 51;
        static final int READ_PEERS = 52;
        static final int INTRODUCE = 53;
        static final int CLAIM_NAME = 54;
        static final int LEASE_LOCK = 55;
        static final int AWAIT_MEMORY = 56;
        static final int EXTEND = 57;

        static final int FIRST_REPLY = 128;
        static final int WELCOME = 129;
        static final int KEYS = 130;
        static final int GRANTED = 131;
        static final int DONE = 132;
        static final int BEAT_REPLY = 133;
        static final int ALLOCATED = 134;
        static final int NAMED = 135;
        static final int HEAP = 136;
        static final int UNPROTECTED = 137;
        static final int FAILED = 138;
        static final int REPORTED = 139;
        static final int GRANTED_ALL = 140;
        static final int IDENTIFIED = 141;
        static final int NOTICES = 142;
        static final int SWEEP_BEGUN = 143;
        static final int COUNT = 144;
        static final int NAMES = 145;
        static final int ROSTER_PAGE = 146;
        static final int CLIENT_PAGE = 147;
        static final int WALL_CLOCK = 148;
        static final int STANDING = 149;
        static final int HEAP_USE = 150;
        static final int SIDE_KEY = 151;
        static final int PEER_PAGE = 152;
        static final int NAME_OWNER = 153;
        static final int LOCK_LEASED = 154;
        static final int EXTENDED = 155;

        private Opcode() {
        }
    }
}
