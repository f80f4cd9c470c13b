package io.leasehold.rdma.internal.pages;

import io.leasehold.rdma.internal.CLibrary;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A Unix socket for messages that carry descriptors, which the JDK's sockets cannot. No method blocks. Not thread-safe.
public final class DescriptorSocket implements AutoCloseable {
    /// Linux takes 253 in one message.
    public static final int DESCRIPTORS_MAX = 128;

    private static final int AF_UNIX = 1;
    private static final int SOCK_SEQPACKET = 5;
    private static final int SOCK_NONBLOCK_CLOEXEC = 0x800 | 0x80000;
    private static final int MSG_NOSIGNAL = 0x4000;
    private static final int MSG_CMSG_CLOEXEC = 0x40000000;
    private static final int SOL_SOCKET = 1;
    private static final int SCM_RIGHTS = 1;
    private static final int BACKLOG = 256;
    private static final int ADDRESS_BYTES = 110;
    // Of struct msghdr and struct cmsghdr.
    private static final int HEADER_BYTES = 56;
    private static final int VECTORS_AT = 16;
    private static final int VECTOR_COUNT_AT = 24;
    private static final int CONTROL_AT = 32;
    private static final int CONTROL_LENGTH_AT = 40;
    private static final int LEVEL_AT = 8;
    private static final int TYPE_AT = 12;
    private static final int DESCRIPTORS_AT = 16;

    private final int descriptor;

    private DescriptorSocket(int descriptor) {
        this.descriptor = descriptor;
    }

    /// Listens at a new name, to which every user may connect.
    public static DescriptorSocket listen(Path path) throws IOException {
        DescriptorSocket socket = open("bind", path);
        try {
            CLibrary.checked("listen", path.toString(), socket.descriptor, BACKLOG, 0);
            Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rw-rw-rw-"));
            return socket;
        } catch (IOException e) {
            socket.close();
            Files.deleteIfExists(path);
            throw e;
        }
    }

    /// Connects, and may send at once, before the listener has accepted.
    ///
    /// @throws java.nio.file.NoSuchFileException if there is no such name
    public static DescriptorSocket connect(Path path) throws IOException {
        return open("connect", path);
    }

    private static DescriptorSocket open(String function, Path path) throws IOException {
        byte[] name = path.toString().getBytes(StandardCharsets.UTF_8);
        if (Short.BYTES + name.length >= ADDRESS_BYTES) {
            throw new IOException(path + " is too long for the name of a socket");
        }
        DescriptorSocket socket = new DescriptorSocket(CLibrary.checked("socket", path.toString(), AF_UNIX,
                SOCK_SEQPACKET | SOCK_NONBLOCK_CLOEXEC, 0));
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment address = arena.allocate(ADDRESS_BYTES, Short.BYTES);
            address.set(ValueLayout.JAVA_SHORT, 0, (short) AF_UNIX);
            MemorySegment.copy(name, 0, address, ValueLayout.JAVA_BYTE, Short.BYTES, name.length);
            CLibrary.checked(function, path.toString(), socket.descriptor, address.address(), ADDRESS_BYTES);
            return socket;
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    /// Returns `null` if no connection waits.
    public @Nullable DescriptorSocket accept() {
        int accepted = (int) CLibrary.callByName("accept4", descriptor, 0, 0, SOCK_NONBLOCK_CLOEXEC);
        return accepted < 0 ? null : new DescriptorSocket(accepted);
    }

    /// Sends one message. The caller keeps its descriptors.
    public void send(long[] words, int... descriptors) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment control = arena.allocate(DESCRIPTORS_AT + (long) Integer.BYTES * descriptors.length, Long.BYTES);
            control.set(ValueLayout.JAVA_LONG, 0, control.byteSize());
            control.set(ValueLayout.JAVA_INT, LEVEL_AT, SOL_SOCKET);
            control.set(ValueLayout.JAVA_INT, TYPE_AT, SCM_RIGHTS);
            MemorySegment.copy(descriptors, 0, control, ValueLayout.JAVA_INT, DESCRIPTORS_AT, descriptors.length);
            MemorySegment header = header(arena, arena.allocateFrom(ValueLayout.JAVA_LONG, words),
                    descriptors.length == 0 ? MemorySegment.NULL : control);
            CLibrary.checked("sendmsg", "a Unix socket", descriptor, header.address(), MSG_NOSIGNAL);
        }
    }

    /// Takes one message of up to `wordsMax`, or returns no words if none has arrived.
    ///
    /// @param descriptors gets those that the message has brought, which the caller has to close. With `null` the kernel drops them.
    public long[] receive(int wordsMax, @Nullable List<Integer> descriptors) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment data = arena.allocate(ValueLayout.JAVA_LONG, wordsMax);
            MemorySegment control = descriptors == null ? MemorySegment.NULL
                    : arena.allocate(DESCRIPTORS_AT + (long) Integer.BYTES * DESCRIPTORS_MAX, Long.BYTES);
            long length = CLibrary.callByName("recvmsg", descriptor, header(arena, data, control).address(), MSG_CMSG_CLOEXEC);
            if (descriptors != null && length >= 0 && control.get(ValueLayout.JAVA_INT, TYPE_AT) == SCM_RIGHTS) {
                for (long at = DESCRIPTORS_AT; at < control.get(ValueLayout.JAVA_LONG, 0); at += Integer.BYTES) {
                    descriptors.add(control.get(ValueLayout.JAVA_INT, at));
                }
            }
            return data.asSlice(0, Math.max(0, length) & -Long.BYTES).toArray(ValueLayout.JAVA_LONG);
        }
    }

    private static MemorySegment header(Arena arena, MemorySegment data, MemorySegment control) {
        MemorySegment header = arena.allocate(HEADER_BYTES, Long.BYTES);
        header.set(ValueLayout.JAVA_LONG, VECTORS_AT, arena.allocateFrom(ValueLayout.JAVA_LONG, data.address(), data.byteSize()).address());
        header.set(ValueLayout.JAVA_LONG, VECTOR_COUNT_AT, 1);
        header.set(ValueLayout.JAVA_LONG, CONTROL_AT, control.address());
        header.set(ValueLayout.JAVA_LONG, CONTROL_LENGTH_AT, control.byteSize());
        return header;
    }

    @Override
    public void close() {
        CLibrary.close(descriptor);
    }
}
