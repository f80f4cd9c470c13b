package io.leasehold.lease.internal.settings;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.leasehold.lease.NodeMain;
import io.leasehold.testsupport.Jvm;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// What a node tells a socket such as systemd's.
@EnabledOnOs(OS.LINUX)
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class ReadinessTest {
    private static final int MSG_DONTWAIT = 0x40;

    @TempDir
    private Path folder;
    private int manager = -1;

    private void listen(String name) throws IOException {
        manager = Readiness.call("socket", FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT), 1, 2, 0);
        MemorySegment address = Arena.ofAuto().allocateFrom(JAVA_BYTE, ("\0\0" + name).getBytes(UTF_8));
        address.set(JAVA_SHORT.withByteAlignment(1), 0, (short) 1);
        Readiness.call("bind", FunctionDescriptor.of(JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT), manager, address, (int) address.byteSize());
    }

    private String received() throws IOException {
        MemorySegment buffer = Arena.ofAuto().allocate(64);
        int bytes = Readiness.call("recv", FunctionDescriptor.of(JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT), manager, buffer,
                buffer.byteSize(), MSG_DONTWAIT);
        return new String(buffer.asSlice(0, bytes).toArray(JAVA_BYTE), UTF_8);
    }

    @AfterEach
    void close() throws IOException {
        if (manager >= 0) {
            Readiness.call("close", FunctionDescriptor.of(JAVA_INT, JAVA_INT), manager);
        }
    }

    private int runNode(Path socket, int port) throws IOException, InterruptedException {
        ProcessBuilder builder = Jvm.of(NodeMain.class).shortLived()
                .arguments("--memory", "4m", "--until-stdin-closes", "--port", String.valueOf(port))
                .builder().redirectErrorStream(true).redirectOutput(folder.resolve("output").toFile());
        builder.environment().put("NOTIFY_SOCKET", socket.toString());
        Process node = builder.start();
        node.getOutputStream().close();
        return node.waitFor();
    }

    @Test
    void aNodeIsReadyOnlyIfItServes() throws Exception {
        Path socket = folder.resolve("notify");
        listen(socket.toString());
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThat(runNode(socket, taken.getLocalPort())).isEqualTo(1);
        }
        assertThatIOException().as("EAGAIN").isThrownBy(this::received).withMessageEndingWith("errno 11");
        assertThat(runNode(socket, 0)).isZero();
        assertThat(received()).isEqualTo("READY=1");
    }

    @Test
    void anAbstractSocketIsReached() throws IOException {
        listen("\0" + folder);
        Readiness.send("@" + folder, "READY=1");
        assertThat(received()).isEqualTo("READY=1");
    }

    @Test
    void aMissingSocketIsReported() {
        assertThatIOException().isThrownBy(() -> Readiness.send(folder.resolve("none").toString(), "READY=1"))
                .withMessage("sendto failed with errno 2");
    }
}
