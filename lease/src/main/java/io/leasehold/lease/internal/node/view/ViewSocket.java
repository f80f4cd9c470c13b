package io.leasehold.lease.internal.node.view;

import com.google.common.collect.ImmutableList;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.internal.protocol.ViewFiles;
import io.leasehold.rdma.internal.pages.DescriptorSocket;
import java.io.IOException;
import java.net.ConnectException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/// The Unix socket at which a node hands files to readers. Every user may connect, but the node sends only to a connection whose ticket a
/// session has named. It has no thread, since that request tells it when to look. Only the control thread uses it.
public final class ViewSocket {
    private static final System.Logger LOG = System.getLogger(ViewSocket.class.getName());
    /// Connections whose request has not come yet.
    private static final int WAITING_MAX = 32;
    private static final int ACCEPTS_MAX = 512;

    private final Path path;
    private final DescriptorSocket listener;
    private final Deque<Caller> waiting = new ArrayDeque<>();

    private static final class Caller {
        final DescriptorSocket socket;
        @Nullable UUID ticket;
        boolean isOld;

        Caller(DescriptorSocket socket) {
            this.socket = socket;
        }

        boolean has(UUID wanted) {
            ticket = ticket != null ? ticket : ViewFiles.receiveTicket(socket);
            return wanted.equals(ticket);
        }
    }

    /// @param secret keeps others from taking the name first
    ViewSocket(Path directory, int port, long secret) throws IOException {
        path = directory.resolve(ViewFiles.SOCKET_PREFIX + port + "-" + HexFormat.of().toHexDigits(secret));
        listener = DescriptorSocket.listen(path);
    }

    /// Returns when no reader can use the mappings of a killed node that has had this port. Such a node has left its socket behind, and
    /// nobody removes that before the node's last deadline. The caller has the port already.
    public static void awaitPredecessor(Path directory, int port) {
        List<Path> earlier = list(directory, ViewFiles.SOCKET_PREFIX + port + "-*");
        if (!earlier.isEmpty()) {
            List<Path> dead = earlier.stream().filter(ViewSocket::isDead).toList();
            Uninterruptibles.sleepUninterruptibly(ViewDesk.VALIDITY);
            dead.forEach(ViewSocket::delete);
        }
    }

    /// The sockets that killed nodes have left in a directory.
    static List<Path> deadIn(Path directory) {
        return list(directory, ViewFiles.SOCKET_PREFIX + "*").stream().filter(ViewSocket::isDead).toList();
    }

    private static List<Path> list(Path directory, String glob) {
        try (DirectoryStream<Path> names = Files.newDirectoryStream(directory, glob)) {
            return ImmutableList.copyOf(names);
        } catch (IOException | DirectoryIteratorException _) {
            return List.of();
        }
    }

    /// A live socket turns this kind of connection down with another error, and does not notice it.
    private static boolean isDead(Path socket) {
        try {
            if (Files.readAttributes(socket, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS).isOther()) {
                try (SocketChannel probe = SocketChannel.open(StandardProtocolFamily.UNIX)) {
                    probe.configureBlocking(false);
                    probe.connect(UnixDomainSocketAddress.of(socket));
                }
            }
            return false;
        } catch (IOException e) {
            return e instanceof ConnectException;
        }
    }

    static void delete(Path socket) {
        try {
            Files.deleteIfExists(socket);
        } catch (IOException e) {
            LOG.log(System.Logger.Level.DEBUG, "a socket of another user stays", e);
        }
    }

    String name() {
        return String.valueOf(path.getFileName());
    }

    /// Returns the connection that has sent `ticket`, which the caller has to close.
    @Nullable DescriptorSocket take(UUID ticket) {
        for (Iterator<Caller> callers = waiting.iterator(); callers.hasNext();) {
            Caller caller = callers.next();
            if (caller.has(ticket)) {
                callers.remove();
                return caller.socket;
            }
        }
        for (int i = 0; i < ACCEPTS_MAX; i++) {
            DescriptorSocket accepted = listener.accept();
            Caller caller = accepted == null ? null : new Caller(accepted);
            if (caller == null || caller.has(ticket)) {
                return accepted;
            }
            waiting.addLast(caller);
            if (waiting.size() > WAITING_MAX) {
                waiting.removeFirst().socket.close();
            }
        }
        return null;
    }

    /// Closes the connections that have waited since before the last review.
    void review() {
        while (!waiting.isEmpty() && waiting.getFirst().isOld) {
            waiting.removeFirst().socket.close();
        }
        waiting.forEach(caller -> caller.isOld = true);
    }

    void close() {
        waiting.forEach(caller -> caller.socket.close());
        waiting.clear();
        delete(path);
        listener.close();
    }
}
