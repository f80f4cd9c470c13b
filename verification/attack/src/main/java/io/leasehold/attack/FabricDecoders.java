package io.leasehold.attack;

import static io.leasehold.attack.Decoder.promise;

import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.QueuePairAddress;
import io.leasehold.rdma.RdmaError;
import io.leasehold.rdma.internal.NicClock;
import io.leasehold.rdma.internal.soft.Answer;
import io.leasehold.rdma.internal.soft.Hello;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;

/// What the software fabric reads of its peers: hellos, answers, and frames by TCP and by shared memory.
public final class FabricDecoders {
    /// What frames 3 allow.
    private static final int MAX_PRIVATE_DATA_BYTES = 512;
    private static final Duration PATIENCE = Duration.ofSeconds(5);
    private static final QueuePairAddress PEER = new QueuePairAddress(new EndpointAddress("soft", "nowhere", 7, 99), 5);

    private FabricDecoders() {
    }

    /// All of them.
    public static List<Decoder> all() {
        FrameTrial trial = new FrameTrial();
        return List.of(
                new Decoder("hello", FabricDecoders::hello, List.of(
                        new Hello(Hello.REQUEST, Hello.TCP, 5000, PEER, 0, 0, new byte[24]).encode(),
                        new Hello(Hello.ATTACH, Hello.SHARED_MEMORY, 1, PEER, 3, 4, new byte[0]).encode())),
                new Decoder("answer", FabricDecoders::answer, List.of(
                        Answer.accepting(3, 4, Hello.TCP, new byte[] {9}).encode(), Answer.offering("lh-ring").encode(),
                        Answer.refusing(RdmaError.BUSY, "later").encode())),
                new Decoder("frames by TCP", trial::frames, FrameTrial.seeds()),
                new Decoder("frames by shared memory", trial::ring, FrameTrial.seeds()));
    }

    private static void hello(byte[] bytes) throws IOException {
        try {
            Hello hello = Hello.read(new ReplayedChannel(bytes), NicClock.deadline(PATIENCE));
            byte[] again = hello.encode();
            promise(again.length <= Hello.FIXED_BYTES + 3 * 255 + MAX_PRIVATE_DATA_BYTES, "a hello of bounded length");
        } catch (IOException e) {
            // Refused.
            return;
        }
    }

    private static void answer(byte[] bytes) {
        try {
            Answer answer = Answer.read(new ReplayedChannel(bytes), NicClock.deadline(PATIENCE));
            promise(answer.isOffer() || answer.refusal() != null || answer.link() != 0, "an answer that says something");
            promise(ByteBuffer.wrap(answer.encode()).remaining() <= bytes.length, "an answer no longer than what came");
        } catch (IOException e) {
            // Refused.
            return;
        }
    }
}
