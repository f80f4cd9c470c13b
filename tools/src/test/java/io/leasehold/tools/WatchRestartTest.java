package io.leasehold.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.testsupport.Ports;
import java.io.BufferedReader;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

// An interrupt does not end a read from a child process, so the timeout needs a thread of its own.
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class WatchRestartTest {
    @Test
    void aWatchOutlastsARestart_withoutCreatingItsCacheOrPrintingALog() throws IOException {
        int port = Ports.unused();
        try (Shell.Node first = Shell.Node.start("--port", port)) {
            try (Leasehold client = Leasehold.connect(first.address())) {
                client.cache("c", Codec.UTF_8, Codec.UTF_8).open().close();
            }
            Process watch = new ProcessBuilder(new Shell(first.address()).child("watch", "c").command()).redirectErrorStream(true).start();
            try {
                BufferedReader lines = watch.inputReader();
                assertThat(lines.readLine()).contains("following");
                first.process().destroyForcibly().onExit().join();
                try (Shell.Node second = Shell.Node.start("--port", port); Leasehold client = Leasehold.connect(second.address())) {
                    assertThat(lines.lines().takeWhile(line -> !line.contains("waiting until"))).contains("missed")
                            .allMatch(line -> line.equals("missed") || line.startsWith("leasehold: "));
                    assertThat(client.list()).isEmpty();
                    Map<String, String> cache = client.cache("c", Codec.UTF_8, Codec.UTF_8).open().asMap();
                    assertThat(lines.readLine()).contains("following");
                    cache.put("k", "v");
                    assertThat(List.of(lines.readLine(), lines.readLine())).containsExactly("missed", "created\tk\tv");
                }
            } finally {
                watch.destroyForcibly();
            }
        }
    }
}
