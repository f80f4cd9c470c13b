package io.leasehold.testsupport;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.atomic.AtomicLong;

/// Ports for servers that must come back at the same address.
public final class Ports {
    /// Below the range from which Linux takes the ports of outgoing connections, one of which would otherwise take a stopped server's.
    private static final int FIRST = 10_000;
    private static final int COUNT = 22_000;
    /// JVMs that run at once begin far apart.
    private static final AtomicLong NEXT = new AtomicLong(ProcessHandle.current().pid() * 997);

    private Ports() {
    }

    /// A loopback port that is free now, and that this JVM has not been given lately.
    public static int unused() {
        for (int i = 0; i < COUNT; i++) {
            try (ServerSocket probe = new ServerSocket(FIRST + Math.floorMod(NEXT.getAndIncrement(), COUNT), 1,
                    InetAddress.getLoopbackAddress())) {
                return probe.getLocalPort();
            } catch (IOException _) {
                // Another server has it.
            }
        }
        throw new IllegalStateException("no port is free");
    }
}
