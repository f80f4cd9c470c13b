package io.leasehold.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testsupport.Jvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// What can be checked of the container image without an engine.
@Timeout(120)
@Tag("system")
final class ImageTest {
    @Test
    void itsModulesRunANodeWithTheJmxAgent() throws Exception {
        String modules = Pattern.compile("--add-modules (\\S+)").matcher(Files.readString(Path.of("container/Containerfile"))).results()
                .map(found -> found.group(1)).collect(Collectors.joining(","));
        // The agent's flag would add its module even beyond the limit.
        assertThat(modules).contains("jdk.management.agent");
        Process node = Jvm.of(LeaseholdMain.class).shortLived().options("--limit-modules=" + modules, "-Dcom.sun.management.jmxremote")
                .arguments("node", "--memory=1m", "--http=0", "--until-stdin-closes").builder().redirectErrorStream(true).start();
        node.getOutputStream().close();

        assertThat(new String(node.getInputStream().readAllBytes(), UTF_8)).contains("status at http");
        assertThat(node.waitFor()).isZero();
    }

    /// `verification/kubernetes.sh` shows with the real controllers that a rollout needs each of these to keep a majority.
    @Test
    void theManifestLeavesRolloutsToTheDisruptionBudget() throws IOException {
        assertThat(Files.readString(Path.of("container/kubernetes.yaml")))
                .contains("updateStrategy: {type: OnDelete", "kind: PodDisruptionBudget", "maxUnavailable: 1")
                .containsPattern("readinessProbe:\\s+httpGet: \\{path: /health");
    }
}
