package io.leasehold.rdma.internal.soft;

import io.leasehold.rdma.internal.CLibrary;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/// A file in memory that nobody can make shorter or longer, its maker included: Linux's `memfd_create` with seals.
///
/// A mapped file that a peer cuts short brings an error into whatever the thread that touched it does next. This one cannot be.
/// It has no name of its own; processes of the same user find it by [#path], as long as its maker has not closed it.
final class SealedMemory implements AutoCloseable {
    private static final int MFD_CLOEXEC = 1;
    private static final int MFD_ALLOW_SEALING = 2;
    private static final int F_ADD_SEALS = 1033;
    private static final int F_GET_SEALS = 1034;
    private static final int SEALS = 1 | 2 | 4;
    private static final int O_RDWR = 2;
    private static final int O_PATH = 0x200000;
    private static final int O_CLOEXEC = 0x80000;
    private static final int OWNER_ONLY = 0600;

    private final int descriptor;
    private boolean closed;

    private SealedMemory(int descriptor) {
        this.descriptor = descriptor;
    }

    /// New memory, zeroed, which only its owner may open. All of it is there: later, none can be missing.
    static SealedMemory create(String name, int bytes) throws IOException {
        int descriptor = byName("memfd_create", name, MFD_CLOEXEC | MFD_ALLOW_SEALING);
        var memory = new SealedMemory(descriptor);
        try (FileChannel channel = memory.channel()) {
            ByteBuffer zeros = ByteBuffer.allocate(bytes);
            while (zeros.hasRemaining()) {
                channel.write(zeros);
            }
            byDescriptor("fchmod", descriptor, OWNER_ONLY, 0);
            byDescriptor("fcntl", descriptor, F_ADD_SEALS, SEALS);
            return memory;
        } catch (IOException | RuntimeException | Error e) {
            memory.close();
            throw e;
        }
    }

    /// The memory that another process has made, of exactly so many bytes.
    ///
    /// @throws IOException if there is none at that path, or none that is sealed
    static SealedMemory open(Path path, int bytes) throws IOException {
        var memory = new SealedMemory(openNamesake(path));
        try (FileChannel channel = memory.channel()) {
            // What is no file in memory has no seals at all, or all but these.
            if ((byDescriptor("fcntl", memory.descriptor, F_GET_SEALS, 0) & SEALS) != SEALS) {
                throw new ProtocolViolation(path + " is not sealed");
            }
            if (channel.size() != bytes) {
                throw new ProtocolViolation(path + " has " + channel.size() + " bytes instead of " + bytes);
            }
            return memory;
        } catch (IOException | RuntimeException | Error e) {
            memory.close();
            throw e;
        }
    }

    /// Opens the target of a link only if that is memory with the link's name. From another PID namespace the link may lead to a file of
    /// this process, which would lose its locks on that file by opening and closing it. `O_PATH` pins the target without opening it.
    private static int openNamesake(Path link) throws IOException {
        int pinned = byName("open", link.toString(), O_PATH | O_CLOEXEC);
        try {
            Path target = Path.of("/proc/self/fd/" + pinned);
            if (!Files.readSymbolicLink(target).toString().equals("/memfd:" + link.getFileName() + " (deleted)")) {
                throw new NoSuchFileException(link.toString(), null, "it leads to another file; is its maker in another PID namespace?");
            }
            return byName("open", target.toString(), O_RDWR | O_CLOEXEC);
        } finally {
            CLibrary.close(pinned);
        }
    }

    /// To map it by.
    FileChannel channel() throws IOException {
        return FileChannel.open(Path.of("/proc/self/fd/" + descriptor), StandardOpenOption.READ, StandardOpenOption.WRITE);
    }

    /// Where other processes of this user find it until it is closed.
    Path path() {
        return Path.of("/proc/" + ProcessHandle.current().pid() + "/fd/" + descriptor);
    }

    /// Ends the finding; what is mapped stays.
    @Override
    public synchronized void close() {
        if (!closed) {
            closed = true;
            CLibrary.close(descriptor);
        }
    }

    // ---- libc

    private static int byName(String function, String name, int flags) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            return CLibrary.checked(function, name, arena.allocateFrom(name).address(), flags, 0);
        }
    }

    private static int byDescriptor(String function, int descriptor, int first, int second) throws IOException {
        return CLibrary.checked(function, "descriptor " + descriptor, descriptor, first, second);
    }
}
