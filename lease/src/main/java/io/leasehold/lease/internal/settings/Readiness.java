package io.leasehold.lease.internal.settings;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.ArrayList;
import java.util.List;

/// Tells systemd that a node serves, by the datagram of sd_notify(3). The JDK has no datagram sockets in the Unix domain, and the program
/// `systemd-notify` would not count as the service's main process.
public final class Readiness {
    private static final short AF_UNIX = 1;
    private static final int SOCK_DGRAM_CLOEXEC = 2 | 0x80000;
    private static final int PATH_BYTES_MAX = 107;

    private Readiness() {
    }

    /// Does nothing unless a service manager has set `NOTIFY_SOCKET`. A failure is only logged, since a node may have inherited the
    /// variable from a service that it is no part of.
    public static void announce() {
        String socket = System.getenv("NOTIFY_SOCKET");
        if (socket == null || socket.isEmpty()) {
            return;
        }
        try {
            send(socket, "READY=1");
        } catch (IOException e) {
            System.getLogger(Readiness.class.getName()).log(System.Logger.Level.WARNING,
                    "the service manager at NOTIFY_SOCKET=" + socket + " was not told that the node is ready: " + e.getMessage());
        }
    }

    /// @param socket a path, or `@` and an abstract name
    static void send(String socket, String state) throws IOException {
        byte[] path = socket.replaceFirst("^@", "\0").getBytes(UTF_8);
        if (!(socket.startsWith("/") || socket.startsWith("@")) || path.length > PATH_BYTES_MAX) {
            throw new IOException("that is no address of a Unix socket");
        }
        try (Arena arena = Arena.ofConfined()) {
            // A sockaddr_un. It has no final zero, which would be part of an abstract name.
            MemorySegment address = arena.allocate(Short.BYTES + path.length, Short.BYTES);
            address.set(JAVA_SHORT, 0, AF_UNIX);
            MemorySegment.copy(path, 0, address, JAVA_BYTE, Short.BYTES, path.length);
            MemorySegment message = arena.allocateFrom(JAVA_BYTE, state.getBytes(UTF_8));
            int descriptor = call("socket", FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT), (int) AF_UNIX,
                    SOCK_DGRAM_CLOEXEC, 0);
            try {
                call("sendto", FunctionDescriptor.of(JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT, ADDRESS, JAVA_INT), descriptor,
                        message, message.byteSize(), 0, address, (int) address.byteSize());
            } finally {
                call("close", FunctionDescriptor.of(JAVA_INT, JAVA_INT), descriptor);
            }
        }
    }

    /// Calls a function of the C library that reports a failure by -1 and `errno`.
    @SuppressWarnings("restricted") // The descriptors are those of the manual pages.
    static int call(String function, FunctionDescriptor descriptor, Object... arguments) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            Linker linker = Linker.nativeLinker();
            MethodHandle handle = linker.downcallHandle(linker.defaultLookup().findOrThrow(function), descriptor,
                    Linker.Option.captureCallState("errno"));
            MemoryLayout layout = Linker.Option.captureStateLayout();
            MemorySegment state = arena.allocate(layout);
            List<Object> all = new ArrayList<>(List.of(arguments));
            all.addFirst(state);
            int result = ((Number) handle.invokeWithArguments(all)).intValue();
            if (result < 0) {
                throw new IOException(function + " failed with errno "
                        + state.get(JAVA_INT, layout.byteOffset(MemoryLayout.PathElement.groupElement("errno"))));
            }
            return result;
        } catch (IOException e) {
            throw e;
        } catch (Throwable e) {
            throw new IOException(function + " cannot be called: " + e, e);
        }
    }
}
