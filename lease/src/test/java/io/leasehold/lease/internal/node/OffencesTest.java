package io.leasehold.lease.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.RawClient;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.lease.internal.protocol.ConnectionHello;
import io.leasehold.lease.internal.protocol.ControlMessage.Failed;
import io.leasehold.lease.internal.protocol.ControlMessage.Free;
import io.leasehold.rdma.ConnectionHandler;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.rdma.internal.stream.ByteStream;
import io.leasehold.rdma.internal.stream.Penalty;
import io.leasehold.rdma.internal.stream.SoftwareDevice;
import io.leasehold.rdma.internal.stream.StreamRequest;
import io.leasehold.testkit.Await;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Counts what a node charges to the penalties of its peers. None of their offences is free here.
@Timeout(120)
final class OffencesTest {
    private static final DeviceOptions TCP = DeviceOptions.soft().withLinks(Link.TCP);
    private static final Duration HANG = Duration.ofMinutes(1);

    private final AtomicInteger offences = new AtomicInteger();
    private final AtomicInteger holds = new AtomicInteger();
    private final RdmaDevice device = RdmaDevice.open(TCP);
    private final MemoryNode node = MemoryNode.start(
            replacing(RdmaDevice.class, device, "listen", arguments -> device.listen(
                    request -> ((ConnectionHandler) arguments[0]).onRequest(counted((StreamRequest) request)))),
            NodeOptions.ofMemory(4 << 20).withTerms(HANG, HANG));

    private StreamRequest counted(StreamRequest request) {
        return replacing(StreamRequest.class, request, "penalty", _ -> new Penalty() {
            @Override
            public boolean charge() {
                offences.incrementAndGet();
                request.penalty().charge();
                return true;
            }

            @Override
            public void whenServed(Runnable task) {
                holds.incrementAndGet();
                request.penalty().whenServed(task);
            }
        });
    }

    private static <T> T replacing(Class<T> type, T real, String name, Function<Object[], Object> replacement) {
        return Reflection.newProxy(type, (_, method, arguments) -> {
            try {
                return method.getName().equals(name) ? replacement.apply(arguments) : method.invoke(real, arguments);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        });
    }

    @AfterEach
    void close() {
        node.close();
        device.close();
    }

    @Test
    void sessionsThatComeAndGoAreNotCharged() {
        for (int i = 0; i < 20; i++) {
            try (Session session = Session.connect(node.address(), SessionOptions.defaults().withDevice(TCP))) {
                session.free(session.allocate(64));
            }
        }
        assertThat(offences).hasValue(0);
    }

    @Test
    void invalidRequestsAndDamagedStreamsAreCharged_andHeldRepliesArrive() throws IOException {
        try (RawClient client = RawClient.start(node.address(), Link.TCP, 1);
                ByteStream stream = ((SoftwareDevice) device).connectStream(node.address(),
                        new ConnectionHello(ConnectionHello.Role.STREAM, 0, client.id).encode(), HANG)) {
            for (int i = 0; i < 80; i++) {
                assertThat(client.call(new Free(64))).isInstanceOf(Failed.class);
            }
            assertThat(offences).hasValue(80);
            assertThat(holds).hasValue(80);
            stream.write(ByteBuffer.allocate(32));
            Await.until(HANG, "the stream is charged", () -> offences.get() == 81);
        }
    }
}
