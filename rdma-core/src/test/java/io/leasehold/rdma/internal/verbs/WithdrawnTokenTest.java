package io.leasehold.rdma.internal.verbs;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rdma.CompletionQueue;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.QueuePair;
import io.leasehold.rdma.QueuePairOptions;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.rdma.Tls;
import io.leasehold.rdma.text.FileWatch;
import io.leasehold.testsupport.Certificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@Tag("system")
final class WithdrawnTokenTest {
    private static final String TOKEN = "secret-0123456789";

    private static RdmaDevice open(Tls tls) {
        return VerbsDevice.open(new FakeCard(FakeCard.Model.MLX5), DeviceOptions.verbs().withDevice("fake0"), tls);
    }

    private static QueuePair queuePairOf(RdmaDevice device) {
        CompletionQueue completions = device.createCompletionQueue(1024);
        return device.allocateProtectionDomain().createQueuePair(QueuePairOptions.of(completions, completions));
    }

    @Test
    void theListenerLearnsThatThePeersTokenIsWithdrawn(@TempDir Path folder) throws IOException {
        Certificates authority = new Certificates(folder);
        Certificates.Pair own = authority.issue("node");
        Path tokens = Files.writeString(folder.resolve("tokens"), "alice " + TOKEN);
        Tls tls = Tls.builder().certificate(own.certificate(), own.key()).acceptTokens(tokens).build();
        CompletableFuture<BooleanSupplier> admission = new CompletableFuture<>();
        try (FileWatch watch = tls.watch(""); RdmaDevice node = open(tls);
                RdmaDevice client = open(Tls.builder().trust(authority.authority()).token(TOKEN).build())) {
            EndpointAddress address = node.listen(request -> {
                admission.complete(request.admission());
                request.accept(queuePairOf(node), new byte[0]);
            }).address();
            queuePairOf(client).connect(address, new byte[] {1}, Duration.ofSeconds(50));
            assertThat(admission.join().getAsBoolean()).isTrue();

            Files.writeString(tokens, "# alice " + TOKEN);
            assertThat(watch.reload()).isTrue();
            assertThat(admission.join().getAsBoolean()).isFalse();
        }
    }
}
