package io.leasehold.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.internal.settings.NodeSize;
import io.leasehold.testsupport.Jvm;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The launcher's functions, in bash.
@EnabledOnOs(OS.LINUX)
@Timeout(120)
@Tag("system")
final class LauncherTest {
    private static final Path CHECKOUT = Path.of("..").toAbsolutePath();
    /// Stands for `java` in a training: it notes what it has inherited, and writes the cache that it is asked for.
    private static final String TRAINER = """
            #!/bin/bash
            echo "options=${JAVA_TOOL_OPTIONS:-} lock=$(ls -l /proc/$$/fd | grep -c /lock)" >>"${0%/*}/inherited"
            for word; do [[ $word != -XX:AOTCache=* ]] || echo trained >"${word#*=}"; done
            """;

    @TempDir
    Path root;

    private String bash(Map<String, String> environment, String script) throws Exception {
        ProcessBuilder builder = new ProcessBuilder("bash", "-c",
                "set -euo pipefail; source \"$0/bin/lib/jdk.sh\"; source \"$0/tools/dist/aot.sh\"; " + script, CHECKOUT.toString());
        builder.environment().keySet().removeIf(name -> name.contains("JAVA_") || name.startsWith("LEASEHOLD_"));
        builder.environment().putAll(environment);
        Process process = builder.directory(root.toFile()).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output.strip();
    }

    private String memoryOptions(String given, String arguments) throws Exception {
        return bash(Map.of("LEASEHOLD_JAVA_OPTS", given, "JVM", Jvm.tool("java"), "JARS", Jvm.CLASS_PATH),
                "node_memory_options \"$JVM\" -cp \"$JARS\" -- " + arguments);
    }

    @Test
    void theHeapFollowsTheMemory_unlessOneIsGiven() throws Exception {
        Files.writeString(root.resolve("node.conf"), "memory 64MiB\n");
        assertThat(memoryOptions("", "--settings node.conf"))
                .isEqualTo("-XX:+ExitOnOutOfMemoryError -Xmx" + NodeSize.here(64 << 20).heapBytes());
        assertThat(memoryOptions("-Xmx1g", "--memory 64m")).isEqualTo("-XX:+ExitOnOutOfMemoryError");
        assertThat(memoryOptions("-XX:-ExitOnOutOfMemoryError", "--settings <(cat node.conf)")).isEmpty();
    }

    /// Returns the command that a start would run, once its training has ended.
    private String start() throws Exception {
        return bash(Map.of("LEASEHOLD_CACHE_DIR", root.resolve("cache").toString(), "JAVA_TOOL_OPTIONS", "-Dport=9010"),
                "home=$PWD jdk=$PWD class_path=none java=(\"$PWD/trainer\"); exec 7>lock; use_aot_cache node; wait; echo \"${java[*]}\"");
    }

    private void unpack() throws Exception {
        Files.createDirectory(root.resolve("lib"));
        Files.writeString(root.resolve("lib/a.jar"), "");
        Files.writeString(root.resolve("lib/modules"), "");
        assertThat(Files.writeString(root.resolve("trainer"), TRAINER).toFile().setExecutable(true)).isTrue();
    }

    @Test
    void anInstalledCacheIsNotUsedWithOtherJars() throws Exception {
        unpack();
        bash(Map.of(), "home=$PWD class_path=none java=(\"$PWD/trainer\"); install_aot_caches");
        assertThat(start()).contains("AOTCache=" + root.resolve("lib/node.aot"));

        Files.writeString(root.resolve("lib/a.jar"), "the next release");
        assertThat(start()).doesNotContain("AOTCache");
    }

    @Test
    void aDamagedCacheCostsOneStart_andItsTrainingInheritsNothing() throws Exception {
        unpack();
        assertThat(start()).doesNotContain("AOTCache");
        Path cache = Path.of(start().replaceFirst(".*-XX:AOTCache=(\\S+).*", "$1"));

        Files.writeString(cache, "damaged\n");
        assertThat(start()).doesNotContain("AOTCache");
        assertThat(start()).contains("AOTCache");
        assertThat(cache).hasContent("trained");
        assertThat(Files.readAllLines(root.resolve("inherited"))).hasSize(4).containsOnly("options= lock=0");
    }

    @ParameterizedTest
    @CsvSource({"25, home", "25.0.3, home", "26, home", "27-ea, home", "31.0.1, home", "24.0.2, other", "1.8.0_252, other"})
    void javaHomeComesFirstIfItIs25OrNewer(String version, String chosen) throws Exception {
        assertThat(bash(Map.of("VERSION", version), """
                jdk() { mkdir -p $1/bin; touch $1/bin/java{,c}; chmod +x $1/bin/*; echo "JAVA_VERSION=\\"$2\\"" >$1/release; }
                jdk home $VERSION; jdk other 25.0.1
                JAVA_HOME=home JAVA25_HOME=other find_jdk25
                """)).isEqualTo(chosen);
    }

    @ParameterizedTest
    @CsvSource({"3.10.0, installed", "3.11.2, installed", "4.0.0, installed", "3.9.16, wrapper", "3.8.7, wrapper", "'', wrapper"})
    void theWrapperStandsInForAMavenBefore310(String version, String chosen) throws Exception {
        assertThat(bash(Map.of("VERSION", version), """
                mkdir bin; echo 'echo wrapper' >mvnw
                echo '[ "$1" = validate ] && echo installed || echo "Apache Maven $VERSION (4234)"' >bin/mvn; chmod +x mvnw bin/mvn
                root=$PWD PATH=$PWD/bin:$PATH
                prepare_maven home; mvn validate
                """)).isEqualTo(chosen);
    }

    @ParameterizedTest
    @CsvSource({"25.0.3, false", "26, true"})
    void onlyAnUntestedJvmMayIgnoreAFlag(String version, boolean ignores) throws Exception {
        String command = bash(Map.of("VERSION", version), """
                mkdir bin lib; cp "$0/tools/dist/leasehold" bin; cp "$0/bin/lib/jdk.sh" "$0/tools/dist/aot.sh" lib
                echo "JAVA_VERSION=\\"$VERSION\\"" >release; echo 'echo "$@"' >bin/java; chmod +x bin/java
                JAVA_HOME=$PWD LEASEHOLD_CACHE_DIR= bash bin/leasehold status
                """);
        assertThat(command).endsWith("LeaseholdMain status");
        assertThat(command.contains("-XX:+IgnoreUnrecognizedVMOptions")).isEqualTo(ignores);
    }

    /// A command that runs in the node's container has the node's environment, and must not ask for its JMX port.
    @Test
    void onlyANodeGetsTheJmxOptions_andOptionsMayTakeSeveralLines() throws Exception {
        String commands = bash(Map.of("LEASEHOLD_JAVA_OPTS", "-Xmx1g\n-Dsecond\n", "LEASEHOLD_JMX_OPTS", "-Djmx"), """
                mkdir bin lib; cp "$0/tools/dist/leasehold" bin; cp "$0/bin/lib/jdk.sh" "$0/tools/dist/aot.sh" lib
                echo 'JAVA_VERSION="25"' >release; echo 'echo "$@"' >bin/java; chmod +x bin/java
                for command in node status; do JAVA_HOME=$PWD LEASEHOLD_CACHE_DIR= bash bin/leasehold $command; done
                """);
        assertThat(commands.lines()).satisfiesExactly(node -> assertThat(node).contains("-Djmx", "-Xmx1g -Dsecond"),
                status -> assertThat(status).contains("-Xmx1g -Dsecond").doesNotContain("-Djmx"));
    }
}
