package io.leasehold.structures;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.RemoteHeap;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.lease.internal.client.session.SessionCore;
import io.leasehold.lease.internal.client.session.TargetIdentity;
import io.leasehold.lease.internal.protocol.ControlMessage.View;
import io.leasehold.lease.internal.protocol.ControlMessage.Viewed;
import io.leasehold.lease.internal.protocol.ViewFiles;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.internal.CLibrary;
import io.leasehold.rdma.internal.pages.DescriptorSocket;
import io.leasehold.rig.TestCluster;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;

/// A reader that breaks the rules, in a process of its own. It keeps every descriptor and mapping that it gets, and obeys lines.
public final class FileKeeper {
    /// The ways in which it tries to change a file.
    enum Attack {
        WRITE, WRITE_AT_START, WRITE_REOPENED, MAP_WRITABLE, UNPROTECT, SHORTEN, TRUNCATE_REOPENED, LENGTHEN, PUNCH_HOLE, REMOVE_PAGES
    }

    private static final int READ = 1;
    private static final int READ_WRITE = 3;
    private static final int SHARED = 1;

    private final List<Kept> kept = new ArrayList<>();
    private final SessionOptions options;
    private final EndpointAddress node;
    private Session session;

    private record Kept(ViewFiles.Entry file, MemorySegment pages) {
    }

    private FileKeeper(String node, String principal) {
        this.node = EndpointAddress.parse(node);
        options = SessionOptions.defaults().withPrincipal(principal).withTimeouts(TestCluster.LONG, TestCluster.LONG);
    }

    /// Takes the address of a node and a principal.
    public static void main(String[] arguments) throws Exception {
        FileKeeper keeper = new FileKeeper(arguments[0], arguments[1]);
        for (String line; (line = IO.readln()) != null;) {
            String[] words = line.split(" ", -1);
            IO.println(switch (words[0]) {
                case "grab" -> keeper.grab(words[1]);
                case "attack" -> keeper.attack(Attack.valueOf(words[1]), Long.parseLong(words[2]));
                case "finds" -> keeper.kept.stream().anyMatch(one -> textOf(one.pages).contains(words[1]));
                case "digest" -> keeper.digest();
                case "leave" -> keeper.leave();
                default -> throw new IllegalArgumentException(line);
            });
        }
        System.exit(0);
    }

    private static String textOf(MemorySegment pages) {
        return new String(pages.toArray(ValueLayout.JAVA_BYTE), StandardCharsets.ISO_8859_1);
    }

    private static Object field(Object owner, String name) throws ReflectiveOperationException {
        var field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field.get(owner);
    }

    private String grab(String name) throws Exception {
        session = session != null ? session : Session.connect(node, options);
        try {
            RemoteHeap heap = session.openHeap(name);
            SessionCore core = (SessionCore) field(heap, "core");
            long id = ((TargetIdentity) field(heap, "identity")).id();
            Path socket = options.device().sharedMemoryDirectory()
                    .resolve(core.call("view", new View(id, false, UUID.randomUUID()), Viewed.class).socket());
            while (grabOnce(core, id, socket)) {
                LockSupport.parkNanos(1_000_000);
            }
            return "kept";
        } catch (LeaseException e) {
            return e.getClass().getSimpleName();
        }
    }

    /// Returns whether there will be more.
    private boolean grabOnce(SessionCore core, long heap, Path socket) throws IOException {
        try (DescriptorSocket connection = DescriptorSocket.connect(socket)) {
            UUID ticket = UUID.randomUUID();
            ViewFiles.sendTicket(connection, ticket);
            Viewed response = core.call("view", new View(heap, false, ticket), Viewed.class);
            for (int count = 0; count < response.files();) {
                for (ViewFiles.Entry file : ViewFiles.receive(connection)) {
                    count++;
                    if (response.isGrowing() || kept.stream().anyMatch(one -> one.file.serial() == file.serial())) {
                        CLibrary.close(file.descriptor());
                    } else {
                        kept.add(new Kept(file, map(file, READ)));
                    }
                }
            }
            return response.isGrowing();
        }
    }

    @SuppressWarnings("restricted")
    private static MemorySegment map(ViewFiles.Entry file, int protection) {
        long address = CLibrary.callByName("mmap", 0, file.bytes(), protection, SHARED, file.descriptor(), 0);
        return address == -1 ? MemorySegment.NULL : MemorySegment.ofAddress(address).reinterpret(file.bytes());
    }

    /// Returns for how many files the system has allowed it.
    private long attack(Attack attack, long seed) {
        Random random = new Random(seed);
        try (Arena arena = Arena.ofConfined()) {
            return kept.stream().filter(one -> isAllowed(attack, one, random.nextLong(one.file.bytes() / 4096) * 4096, arena)).count();
        }
    }

    private static boolean isAllowed(Attack attack, Kept one, long page, Arena arena) {
        int descriptor = one.file.descriptor();
        long junk = arena.allocate(4096).fill((byte) -1).address();
        return switch (attack) {
            case WRITE -> CLibrary.callByName("pwrite", descriptor, junk, 4096, page) > 0;
            case WRITE_AT_START -> CLibrary.callByName("lseek", descriptor, 0, 0) == 0
                    && CLibrary.callByName("write", descriptor, junk, 4096) > 0;
            case WRITE_REOPENED -> CLibrary.callByName("pwrite", CLibrary.callByName("open",
                    arena.allocateFrom("/proc/self/fd/" + descriptor).address(), 2), junk, 4096, page) > 0;
            case MAP_WRITABLE -> map(one.file, READ_WRITE).fill((byte) -1).byteSize() > 0;
            case UNPROTECT -> (int) CLibrary.callByName("mprotect", one.pages.address() + page, 4096, READ_WRITE) == 0;
            case SHORTEN -> (int) CLibrary.callByName("ftruncate", descriptor, page) == 0;
            case TRUNCATE_REOPENED -> (int) CLibrary.callByName("open", arena.allocateFrom("/proc/self/fd/" + descriptor).address(),
                    2 | 0x200) >= 0;
            case LENGTHEN -> (int) CLibrary.callByName("ftruncate", descriptor, 2 * one.file.bytes()) == 0;
            case PUNCH_HOLE -> (int) CLibrary.callByName("fallocate", descriptor, 3, page, 4096) == 0;
            case REMOVE_PAGES -> (int) CLibrary.callByName("madvise", one.pages.address() + page, 4096, 9) == 0;
        };
    }

    private String digest() throws Exception {
        MessageDigest digest = MessageDigest.getInstance("SHA-256");
        kept.forEach(one -> digest.update(one.pages.asByteBuffer()));
        return HexFormat.of().formatHex(digest.digest());
    }

    private String leave() {
        session.close();
        session = null;
        return "left";
    }
}
