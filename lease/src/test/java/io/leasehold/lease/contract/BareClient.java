package io.leasehold.lease.contract;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.leasehold.lease.AccessRight;
import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.internal.protocol.AccessBits;
import io.leasehold.lease.internal.protocol.ConnectionHello;
import io.leasehold.lease.internal.protocol.ConnectionHello.Role;
import io.leasehold.lease.internal.protocol.ControlCodec;
import io.leasehold.lease.internal.protocol.ControlMessage;
import io.leasehold.lease.internal.protocol.ControlMessage.Acquire;
import io.leasehold.lease.internal.protocol.ControlMessage.Activate;
import io.leasehold.lease.internal.protocol.ControlMessage.Failed;
import io.leasehold.lease.internal.protocol.ControlMessage.Goodbye;
import io.leasehold.lease.internal.protocol.ControlMessage.Granted;
import io.leasehold.lease.internal.protocol.ControlMessage.Hello;
import io.leasehold.lease.internal.protocol.ControlMessage.Keys;
import io.leasehold.lease.internal.protocol.ControlMessage.LeaseKey;
import io.leasehold.lease.internal.protocol.ControlMessage.Named;
import io.leasehold.lease.internal.protocol.ControlMessage.OpenNamed;
import io.leasehold.lease.internal.protocol.ControlMessage.Reason;
import io.leasehold.lease.internal.protocol.ControlMessage.Relinquish;
import io.leasehold.lease.internal.protocol.ControlMessage.Reply;
import io.leasehold.lease.internal.protocol.ControlMessage.Request;
import io.leasehold.lease.internal.protocol.ControlMessage.Upgrade;
import io.leasehold.lease.internal.protocol.ControlMessage.Welcome;
import io.leasehold.lease.internal.protocol.LeaseAccess;
import io.leasehold.lease.internal.protocol.MalformedMessageException;
import io.leasehold.rdma.AccessFlag;
import io.leasehold.rdma.CompletionQueue;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.MemoryRegion;
import io.leasehold.rdma.PostStatus;
import io.leasehold.rdma.ProtectionDomain;
import io.leasehold.rdma.QueuePair;
import io.leasehold.rdma.QueuePairOptions;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.rdma.RdmaException;
import io.leasehold.rdma.SendBatch;
import io.leasehold.rdma.WorkCompletion;
import io.leasehold.rdma.WorkCompletionOpcode;
import io.leasehold.rdma.WorkCompletionStatus;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// A client that is bound by nothing: it speaks the control protocol by itself, posts any access with any key to any address, and
/// asks no clock.
///
/// What the library refuses before it posts proves nothing about protection; what this client is refused, the node's device
/// refused. Control requests are for one thread at a time, and so are accesses, but the two threads may differ.
public final class BareClient implements AutoCloseable {
    /// How long the node may take to answer, and a request to complete.
    static final Duration PATIENCE = Duration.ofSeconds(20);
    /// The longest access.
    static final int ACCESS_BYTES_MAX = 1 << 15;
    /// The unit of its leases.
    static final long UNIT_NANOS = 1_000;

    /// Data queue pairs of a client that is to survive refusals.
    static final int PAIRS = 3;
    private static final int DATA_DEPTH = 64;
    private static final int SENDS = 16;
    private static final long SEND_OFFSET = (long) ControlCodec.RECEIVES * ControlCodec.MESSAGE_BYTES;
    private static final long SOURCE = 0;
    private static final long ANSWER = ACCESS_BYTES_MAX;

    private final RdmaDevice device;
    private final EndpointAddress node;
    private final UnaryOperator<LeaseMode> modes;
    private final UUID id = UUID.randomUUID();
    private final Arena arena = Arena.ofShared();
    private final ProtectionDomain domain;
    private final CompletionQueue controlCompletions;
    private final CompletionQueue dataCompletions;
    private final MemoryRegion messages;
    private final MemoryRegion local;
    private final QueuePair control;
    private final SendBatch controlBatch;
    private final WorkCompletion controlCompletion = new WorkCompletion();
    private final WorkCompletion dataCompletion = new WorkCompletion();
    private final List<QueuePair> pairs = new ArrayList<>();
    private final Map<Long, Integer> keys = new HashMap<>();
    /// Responses that came while the client waited for another.
    private final Map<Long, Reply> early = new HashMap<>();
    private final Welcome welcome;
    private final @Nullable Map<Integer, Granted> leasesByKey;
    private @Nullable BareCalls calls;
    private @Nullable SendBatch batch;
    private final boolean hasSide;
    private @Nullable QueuePair side;
    private @Nullable SendBatch sideBatch;
    /// The keys that it has for the active data queue pair alone. All others go to the side queue pair, if there is one.
    private final Set<Integer> mainKeys = ConcurrentHashMap.newKeySet();
    private long lastRequest;
    private long lastAccess;
    private int active;
    private int generation;
    private int wordKey;

    /// The node does not take another session.
    static final class NotWelcome extends RuntimeException {
        private static final long serialVersionUID = 1;
        private final transient Failed answer;

        private NotWelcome(Failed answer) {
            super(answer.reason() + ": " + answer.detail());
            this.answer = answer;
        }

        Reason reason() {
            return answer.reason();
        }
    }

    /// Connects and introduces itself; [#ready] makes it one that can touch memory.
    ///
    /// @param modes what becomes of the modes of its requests on their way
    /// @param leasesByKey for a two-sided client, the leases of all clients: an access with one of these keys becomes a call that names
    ///        the lease
    /// @param hasSide whether it uses the keys of a side queue pair in place of those that the node grants, as far as it gets them
    BareClient(RdmaDevice device, EndpointAddress node, UnaryOperator<LeaseMode> modes, @Nullable Map<Integer, Granted> leasesByKey,
            boolean hasSide) {
        this.hasSide = hasSide;
        this.leasesByKey = leasesByKey;
        this.device = device;
        this.node = node;
        this.modes = modes;
        domain = device.allocateProtectionDomain();
        controlCompletions = device.createCompletionQueue(256);
        dataCompletions = device.createCompletionQueue(2 * PAIRS * DATA_DEPTH);
        messages = domain.register(arena.allocate(SEND_OFFSET + (long) SENDS * ControlCodec.MESSAGE_BYTES, 64),
                EnumSet.of(AccessFlag.LOCAL_WRITE));
        local = domain.register(arena.allocate(2 * ACCESS_BYTES_MAX, 64), EnumSet.of(AccessFlag.LOCAL_WRITE));
        control = domain.createQueuePair(
                QueuePairOptions.of(controlCompletions, controlCompletions).withDepth(SENDS, ControlCodec.RECEIVES));
        controlBatch = control.newSendBatch();
        control.toInit();
        for (int slot = 0; slot < ControlCodec.RECEIVES; slot++) {
            postReceive(slot);
        }
        control.connect(node, new ConnectionHello(Role.CONTROL, 0, id).encode(), PATIENCE);
        Reply reply = call(new Hello(id, "bare", 0));
        if (reply instanceof Failed failed) {
            free();
            throw new NotWelcome(failed);
        }
        welcome = (Welcome) reply;
    }

    /// Connects data queue pairs and activates the first.
    ///
    /// @throws NotWelcome if the node has no window for its lease words
    BareClient ready(int count) {
        for (int index = 0; index < count; index++) {
            pairs.add(connectData(index));
        }
        Reply reply = call(new Activate(0, ++generation));
        if (reply instanceof Failed failed) {
            close();
            throw new NotWelcome(failed);
        }
        activated(0, (Keys) reply);
        return this;
    }

    private QueuePair connectData(int index) {
        QueuePair pair = domain.createQueuePair(QueuePairOptions.of(dataCompletions, dataCompletions).withDepth(DATA_DEPTH, 1));
        pair.connect(node, new ConnectionHello(Role.DATA, index, id).encode(), PATIENCE);
        return pair;
    }

    private void activated(int index, Keys bound) {
        if (bound.total() != bound.keys().size()) {
            throw new AssertionError("a test that holds more leases than fit one message: " + bound.total());
        }
        active = index;
        batch = pairs.get(index).newSendBatch();
        wordKey = bound.wordKey();
        keys.clear();
        replaceSide();
        mainKeys.clear();
        mainKeys.add(wordKey);
        bound.keys().forEach((LeaseKey key) -> keys.put(key.lease(), keyToUse(key.lease(), key.key())));
        if (leasesByKey != null) {
            leasesByKey.remove(wordKey);
            // A key that the activation has replaced stands for no lease any more.
            List<Granted> rebound = leasesByKey.values().stream().filter(lease -> keys.containsKey(lease.lease())).toList();
            leasesByKey.values().removeAll(rebound);
            rebound.forEach(lease -> leasesByKey.put(key(lease), lease));
        }
    }

    private void replaceSide() {
        if (side != null) {
            call(new ControlMessage.DropSide(0), ControlMessage.Done.class);
            side.close();
            side = null;
        }
        if (hasSide) {
            QueuePair pair = domain.createQueuePair(QueuePairOptions.of(dataCompletions, dataCompletions).withDepth(DATA_DEPTH, 1));
            try {
                pair.connect(node, new ConnectionHello(Role.SIDE, 0, id).encode(), PATIENCE);
                side = pair;
                sideBatch = pair.newSendBatch();
            } catch (RdmaException e) {
                pair.close();
                if (!e.getMessage().contains("no room for another")) {
                    throw e;
                }
            }
        }
    }

    private int keyToUse(long lease, int mainKey) {
        // The client may know a moment before the node that the pair is connected.
        for (int tries = 0; side != null && tries < 100; tries++) {
            Reply reply = call(new ControlMessage.OpenSide(0, lease));
            if (reply instanceof ControlMessage.SideKey(int key)) {
                mainKeys.remove(key);
                return key;
            }
            if (!((Failed) reply).detail().contains("not connected")) {
                break;
            }
        }
        mainKeys.add(mainKey);
        return mainKey;
    }

    private void postReceive(int slot) {
        PostStatus status = control.postReceive(slot, messages, (long) slot * ControlCodec.MESSAGE_BYTES,
                ControlCodec.MESSAGE_BYTES);
        if (status != PostStatus.POSTED) {
            throw new AssertionError("receive " + slot + ": " + status);
        }
    }

    // --- control requests

    /// What the node said first.
    Welcome welcome() {
        return welcome;
    }

    /// Sends a request and waits for its answer.
    Reply call(Request request) {
        return answer(send(request), request);
    }

    /// Whether the node has responded to a request that was [sent][#send].
    boolean isAnswered(long asked) {
        call(new ControlMessage.Report());
        return early.containsKey(asked);
    }

    /// Waits for the response to a request that was [sent][#send], and keeps the key if it grants a lease.
    Reply await(long asked) {
        return kept(answer(asked, "request " + asked));
    }

    private Reply answer(long asked, Object request) {
        while (!early.containsKey(asked)) {
            if (!next(controlCompletions, controlCompletion)) {
                throw new AssertionError("no answer to " + request + " within " + PATIENCE);
            }
            if (!controlCompletion.succeeded()) {
                throw new AssertionError(request + " broke the control queue pair: " + controlCompletion);
            }
            if (controlCompletion.opcode() == WorkCompletionOpcode.RECV) {
                ControlCodec.Frame frame = take((int) controlCompletion.id(), controlCompletion.byteLength());
                if (frame.message() instanceof Reply reply) {
                    early.put(frame.requestId(), reply);
                }
            }
        }
        return early.remove(asked);
    }

    /// Sends a request and waits for an answer that must be a `kind`.
    <R extends Reply> R call(Request request, Class<R> kind) {
        Reply reply = call(request);
        if (!kind.isInstance(reply)) {
            throw new AssertionError(request + " was answered by " + reply);
        }
        return kind.cast(reply);
    }

    /// Sends a request and does not wait.
    ///
    /// @return its id
    long send(Request request) {
        long sent = ++lastRequest;
        long offset = SEND_OFFSET + sent % SENDS * ControlCodec.MESSAGE_BYTES;
        int length = ControlCodec.encode(sent, onTheWay(request),
                messages.memory().asSlice(offset, ControlCodec.MESSAGE_BYTES));
        PostStatus status = controlBatch.send(-sent, messages, offset, length).post();
        if (status != PostStatus.POSTED) {
            throw new AssertionError(request + " was not posted: " + status);
        }
        return sent;
    }

    private Request onTheWay(Request request) {
        if (request instanceof Upgrade asked) {
            return new Upgrade(asked.lease(), asked.access(), modes.apply(asked.mode()), asked.termNanos(), asked.patienceNanos());
        }
        return request instanceof Acquire asked ? new Acquire(asked.offset(), asked.lengthBytes(), asked.access(),
                modes.apply(asked.mode()), asked.unitNanos(), asked.units(), asked.maxLifeNanos(), asked.patienceNanos(),
                asked.wholeChunk()) : request;
    }

    private ControlCodec.Frame take(int slot, int lengthBytes) {
        try {
            return ControlCodec.decode(messages.memory().asSlice((long) slot * ControlCodec.MESSAGE_BYTES, lengthBytes));
        } catch (MalformedMessageException e) {
            throw new AssertionError("the node sent what is no message", e);
        } finally {
            postReceive(slot);
        }
    }

    /// Opens named memory, zeroed if it is new, and answers where it is.
    public long openNamed(String name, long lengthBytes) {
        return call(new OpenNamed(name, lengthBytes, true), Named.class).offset();
    }

    /// Asks for a lease that can be extended to the node's longest term.
    ///
    /// @return a [Granted] or a [Failed]
    Reply tryAcquire(long offset, long lengthBytes, Set<AccessRight> rights, LeaseMode mode, Duration term,
            Duration patience) {
        return await(askFor(offset, lengthBytes, rights, mode, term, patience));
    }

    /// As [#tryAcquire], for [#await].
    long askFor(long offset, long lengthBytes, Set<AccessRight> rights, LeaseMode mode, Duration term, Duration patience) {
        return send(new Acquire(offset, lengthBytes, AccessBits.mask(rights), mode, UNIT_NANOS,
                Math.toIntExact(term.toNanos() / UNIT_NANOS), welcome.maxTermNanos(), patience.toNanos(), false));
    }

    /// Asks for an upgrade, for [#await].
    long askToUpgrade(Granted base, Set<AccessRight> rights, LeaseMode mode, Duration term, Duration patience) {
        return send(new Upgrade(base.lease(), AccessBits.mask(rights), mode, term.toNanos(), patience.toNanos()));
    }

    /// Gets an upgrade that nothing stands against.
    Granted upgrade(Granted base, Set<AccessRight> rights, LeaseMode mode, Duration term) {
        Reply reply = await(askToUpgrade(base, rights, mode, term, Duration.ZERO));
        if (reply instanceof Granted granted) {
            return granted;
        }
        throw new AssertionError("a live lease was not upgraded to " + mode + ": " + reply);
    }

    private Reply kept(Reply reply) {
        if (reply instanceof Granted given) {
            Granted granted = new Granted(given.lease(), given.offset(), given.lengthBytes(), keyToUse(given.lease(), given.key()),
                    given.generation(), given.word(), given.era(), given.beginNanos(), given.unitNanos(),
                    given.units(), given.endNanos(), given.nodeNanos());
            keys.put(granted.lease(), granted.key());
            if (leasesByKey != null) {
                leasesByKey.put(granted.key(), granted);
            }
            return granted;
        }
        return reply;
    }

    /// Acquires a lease that nothing stands against.
    public Granted acquire(long offset, long lengthBytes, Set<AccessRight> rights, LeaseMode mode, Duration term) {
        Reply reply = tryAcquire(offset, lengthBytes, rights, mode, term, PATIENCE.dividedBy(2));
        if (reply instanceof Granted granted) {
            return granted;
        }
        throw new AssertionError(mode + " lease on [" + offset + ", +" + lengthBytes + ") was not granted: " + reply);
    }

    /// Ends a lease: when it returns the key is dead.
    public void relinquish(Granted lease) {
        call(new Relinquish(List.of(lease.lease())), ControlMessage.Done.class);
        keys.remove(lease.lease());
    }

    /// Whether `reply` says that the request failed for `reason`.
    static boolean failedFor(Reason reason, Reply reply) {
        return reply instanceof Failed failed && failed.reason() == reason;
    }

    // --- accesses

    /// The remote address of the byte at `offset` of the node's memory.
    long address(long offset) {
        return welcome.dataAddress() + offset;
    }

    /// The key of a lease, as it was after the last activation in which the node knew it.
    int key(Granted lease) {
        return keys.getOrDefault(lease.lease(), lease.key());
    }

    /// The keys that the session has now: those of its live leases, and that of its lease words.
    List<Integer> keys() {
        List<Integer> all = new ArrayList<>(keys.values());
        all.add(wordKey);
        return all;
    }

    /// The remote address of a lease's word.
    long wordAddress(Granted lease) {
        return welcome.wordRowAddress() + (long) lease.word() * Long.BYTES;
    }

    /// The key of the session's lease words.
    int wordKey() {
        return wordKey;
    }

    /// RDMA READ; see [#fetched].
    WorkCompletionStatus read(long address, int key, int lengthBytes) {
        return complete(LeaseAccess.Verb.READ, address, key, lengthBytes, 0,
                requests -> requests.read(++lastAccess, local, ANSWER, lengthBytes, address, key));
    }

    /// RDMA WRITE of bytes that are all `value`.
    WorkCompletionStatus write(long address, int key, int lengthBytes, byte value) {
        local.memory().asSlice(SOURCE, lengthBytes).fill(value);
        return complete(LeaseAccess.Verb.WRITE, address, key, lengthBytes, 0,
                requests -> requests.write(++lastAccess, local, SOURCE, lengthBytes, address, key));
    }

    /// Atomic compare-and-swap; see [#previous].
    WorkCompletionStatus compareAndSwap(long address, int key, long expected, long desired) {
        return complete(LeaseAccess.Verb.COMPARE_AND_SWAP, address, key, expected, desired,
                requests -> requests.compareAndSwap(++lastAccess, local, ANSWER, address, key, expected, desired));
    }

    /// Atomic fetch-and-add; see [#previous].
    WorkCompletionStatus fetchAndAdd(long address, int key, long addend) {
        return complete(LeaseAccess.Verb.FETCH_AND_ADD, address, key, addend, 0,
                requests -> requests.fetchAndAdd(++lastAccess, local, ANSWER, address, key, addend));
    }

    /// Any of the above: a WRITE brings the low byte of `operand`, a compare-and-swap changes `expected` to it, a fetch-and-add
    /// adds it.
    WorkCompletionStatus access(Verb verb, long address, int key, int lengthBytes, long expected, long operand) {
        return switch (verb) {
            case READ -> read(address, key, lengthBytes);
            case WRITE -> write(address, key, lengthBytes, (byte) operand);
            case COMPARE_AND_SWAP -> compareAndSwap(address, key, expected, operand);
            case FETCH_AND_ADD -> fetchAndAdd(address, key, operand);
        };
    }

    private WorkCompletionStatus complete(LeaseAccess.Verb verb, long address, int key, long first, long second,
            Consumer<SendBatch> oneSided) {
        Granted lease = leasesByKey == null ? null : leasesByKey.get(key);
        if (lease == null) {
            return complete(side == null || mainKeys.contains(key) ? batch : sideBatch, oneSided);
        }
        if (calls == null) {
            calls = new BareCalls(device, domain, node, id);
        }
        MemorySegment data = local.memory().asSlice(SOURCE, verb == LeaseAccess.Verb.WRITE ? first : 0);
        return calls.access(new LeaseAccess(verb, lease.lease(), address - address(lease.offset()), first, second, data),
                local.memory().asSlice(ANSWER));
    }

    private WorkCompletionStatus complete(@Nullable SendBatch target, Consumer<SendBatch> request) {
        SendBatch requests = Objects.requireNonNull(target, "ready() comes first");
        request.accept(requests);
        PostStatus status = requests.post();
        if (status == PostStatus.INVALID_REQUEST) {
            // Some providers refuse an unaligned atomic before it leaves.
            return WorkCompletionStatus.REM_INV_REQ_ERR;
        }
        if (status != PostStatus.POSTED) {
            throw new AssertionError("the access was not posted: " + status);
        }
        do {
            if (!next(dataCompletions, dataCompletion)) {
                throw new AssertionError("no completion within " + PATIENCE);
            }
        } while (dataCompletion.id() != lastAccess);
        return dataCompletion.status();
    }

    /// The first bytes of the local memory that reads and atomics answer into.
    byte[] fetched(int lengthBytes) {
        return local.memory().asSlice(ANSWER, lengthBytes).toArray(JAVA_BYTE);
    }

    /// Fills the local memory that reads and atomics answer into.
    void spoil(byte value) {
        local.memory().asSlice(ANSWER, ACCESS_BYTES_MAX).fill(value);
    }

    /// The word before the last atomic.
    long previous() {
        return local.memory().get(JAVA_LONG, ANSWER);
    }

    /// After a refusal: goes on with the next queue pair, to which the node re-binds the live leases under new keys, and connects
    /// the broken one anew.
    void recover() {
        int broken = active;
        int next = (active + 1) % pairs.size();
        activated(next, call(new Activate(next, ++generation), Keys.class));
        pairs.get(broken).close();
        pairs.set(broken, connectData(broken));
    }

    private static boolean next(CompletionQueue completions, WorkCompletion completion) {
        long start = System.nanoTime();
        try {
            while (!completions.poll(completion)) {
                Duration left = PATIENCE.minusNanos(System.nanoTime() - start);
                if (left.isNegative() || !completions.await(left)) {
                    return false;
                }
            }
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /// Says goodbye and frees everything but the device.
    @Override
    public void close() {
        call(new Goodbye());
        free();
    }

    /// Dies: its device and everything on it is gone at once, and nobody says goodbye.
    void kill() {
        device.close();
        arena.close();
    }

    private void free() {
        if (calls != null) {
            calls.close();
        }
        pairs.forEach(QueuePair::close);
        if (side != null) {
            side.close();
        }
        control.close();
        local.close();
        messages.close();
        controlCompletions.close();
        dataCompletions.close();
        domain.close();
        arena.close();
    }
}
