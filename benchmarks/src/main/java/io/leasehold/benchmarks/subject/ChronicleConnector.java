package io.leasehold.benchmarks.subject;

import io.leasehold.benchmarks.workload.Client;
import io.leasehold.benchmarks.workload.Connector;
import io.leasehold.benchmarks.workload.MapStore;
import io.leasehold.benchmarks.workload.QueueStore;
import io.leasehold.benchmarks.workload.Records;
import java.io.File;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import net.openhft.chronicle.map.ChronicleMap;

/// Chronicle Map: a file that all processes of a host map and write, without a server or any protection. The file has one map, whose
/// capacity is fixed.
public record ChronicleConnector(String file, long entries, int valueBytes) implements Connector {
    @Override
    public List<String> javaOptions() {
        Stream<String> opened = Stream.of("java.base/java.lang", "java.base/java.lang.reflect", "java.base/java.io", "java.base/java.util",
                "java.base/sun.nio.ch", "java.base/jdk.internal.ref", "jdk.compiler/com.sun.tools.javac",
                "jdk.compiler/com.sun.tools.javac.file").map(name -> "--add-opens=" + name + "=ALL-UNNAMED");
        return Stream.concat(opened, Stream.of("-Dchronicle.analytics.disable=true", "-Dchronicle.announcer.disable=true")).toList();
    }

    @Override
    public Client connect() throws IOException {
        return new MappedFile(ChronicleMap.of(byte[].class, byte[].class).entries(entries).constantKeySizeBySample(Records.key(0))
                .averageValueSize(valueBytes).createPersistedTo(new File(file)));
    }

    private record MappedFile(ChronicleMap<byte[], byte[]> map) implements Client {
        @Override
        public MapStore map(String name, long entries) {
            return new JdkMapStore(map, map::put);
        }

        @Override
        public QueueStore queue(String name) {
            throw new UnsupportedOperationException("Chronicle Map has no queue");
        }

        @Override
        public void close() {
            map.close();
        }
    }
}
