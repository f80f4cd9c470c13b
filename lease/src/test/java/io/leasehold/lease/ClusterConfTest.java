package io.leasehold.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.rdma.EndpointAddress;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ClusterConfTest {
    @TempDir
    private Path folder;

    private Path write(String text) throws IOException {
        return Files.writeString(folder.resolve("cluster.conf"), text);
    }

    @Test
    void memoryNodesAreNumberedByTheirLines() throws IOException {
        ClusterConf conf = ClusterConf.read(write("""
                # the first three
                10.0.0.1  7471  memory
                10.0.0.9  0     client

                10.0.0.2  7472  memory  verbs
                """));
        assertThat(conf.hosts()).hasSize(3);
        assertThat(conf.memoryNodes()).containsExactly(EndpointAddress.parse("soft:10.0.0.1:7471"),
                EndpointAddress.parse("verbs:10.0.0.2:7472"));
        assertThat(Cluster.of(conf.memoryNodes()).member(1).address().provider()).isEqualTo("verbs");
    }

    @ParameterizedTest
    @CsvSource({
        "'', no host has the role memory",
        "10.0.0.9 0 client, no host has the role memory",
        "10.0.0.1 7471, line 1: 2 fields; write host port and role",
        "10.0.0.1 7471 server, line 1: 'server' is no role; write memory or client",
        "10.0.0.1 0 memory, line 1: '0' is no port; write a number from 1 to 65535",
        "10.0.0.1 70000 client, line 1: '70000' is no port",
        "10.0.0.1 x memory, line 1: 'x' is no port"
    })
    void whatIsWrongIsExplained(String text, String message) throws IOException {
        Path file = write(text);
        assertThatThrownBy(() -> ClusterConf.read(file)).isInstanceOf(IllegalArgumentException.class)
                .satisfies(e -> assertThat(e.getMessage().replace(",", "")).contains(message.replace(",", ""))
                        .startsWith(file.toString()));
    }

    @Test
    void aFileThatIsNotThereIsReported() {
        assertThatThrownBy(() -> ClusterConf.read(folder.resolve("none"))).isInstanceOf(UncheckedIOException.class)
                .hasMessageContaining("host, port and role");
    }

    @ParameterizedTest
    @ValueSource(strings = {"\uFEFFa 1 memory\r\nb 2 memory verbs", "a:1 MEMORY\nb:2 Memory Verbs", "a,1,memory,\n,,,\nb, 2, memory, verbs",
        "sep=;\nHost Name;Port;Role;Provider\na;1;memory\nb;2;memory;verbs", "a\t1\tmemory #left\nb 2 memory verbs # right, top",
        "role,provider,address\nmemory,,a:1\nmemory,verbs,b:2", "host:port role\na:1 memory\nb:2 memory verbs",
        "a 1 memory\nme@a 0 client\nme@a 0 client\na 1 client\nb 2 memory verbs"})
    void readsCommonLayouts(String text) throws IOException {
        assertThat(ClusterConf.read(write(text)).memoryNodes())
                .containsExactly(new EndpointAddress("soft", "a", 1, 0), new EndpointAddress("verbs", "b", 2, 0));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {"A:1 memory|line 1", "b 2 memory ;left|#", ";b;2;memory|no host", "b,,memory|no port",
        "b 2 memory //left|no provider", "host port role|no role", "soft:b:2 2 memory|no host"})
    void refusesAnAmbiguousLine(String line, String cause) throws IOException {
        Path file = write("a 1 memory\n\n" + line);
        assertThatThrownBy(() -> ClusterConf.read(file)).isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll(file + ", line 3: ", cause);
    }
}
