package io.leasehold.testsupport;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/// Ports for servers that must come back at the same address.
public final class Ports {
    /// Below the range from which Linux takes the ports of outgoing connections, one of which would otherwise take a stopped server's.
    private static final int FIRST = 10_000;
    private static final int COUNT = 22_000;
    /// JVMs that run at once begin far apart.
    private static final AtomicLong NEXT = new AtomicLong(ProcessHandle.current().pid() * 997);
    /// A JVM keeps the UDP port of each number that it has taken, so no other takes that before its server listens, or while it restarts.
    private static final Queue<DatagramSocket> CLAIMS = new ConcurrentLinkedQueue<>();

    private Ports() {
    }

    /// A loopback port that is free now, and that no other test gets while this JVM lives.
    public static int unused() {
        for (int i = 0; i < COUNT; i++) {
            int port = FIRST + Math.floorMod(NEXT.getAndIncrement(), COUNT);
            try {
                CLAIMS.add(new DatagramSocket(port, InetAddress.getLoopbackAddress()));
                new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
                return port;
            } catch (IOException _) {
                // Another server has it.
            }
        }
        throw new IllegalStateException("no port is free");
    }
}
