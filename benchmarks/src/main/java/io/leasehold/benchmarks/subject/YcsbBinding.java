package io.leasehold.benchmarks.subject;

import com.google.common.collect.Maps;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Codec;
import io.leasehold.structures.CodecInput;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteHashMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.Vector;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import site.ycsb.ByteArrayByteIterator;
import site.ycsb.ByteIterator;
import site.ycsb.DB;
import site.ycsb.Status;

/// The binding for YCSB: a table is a map, and a record is one value. The property `leasehold.nodes` names the node or cluster, and
/// `leasehold.link` may name the only link. A hash map has no order, so it implements no scan.
public final class YcsbBinding extends DB {
    private static final Codec<Map<String, byte[]>> RECORDS = Codec.of("ycsb-record/1",
            (fields, out) -> fields.forEach((name, bytes) -> out.putString(name).putBytes(bytes)), YcsbBinding::read);
    /// YCSB makes a binding for each thread. They share one client, as the threads of an application do.
    private static final Shared SHARED = new Shared();

    private static final class Shared {
        private final Map<String, RemoteHashMap<String, Map<String, byte[]>>> tables = new ConcurrentHashMap<>();
        private volatile @Nullable Leasehold client;
        private int users;

        synchronized void enter(Properties properties) {
            if (client == null) {
                String link = properties.getProperty("leasehold.link");
                SessionOptions options = link == null ? SessionOptions.defaults()
                        : SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(Link.valueOf(link)));
                client = Leasehold.builder().nodes(properties.getProperty("leasehold.nodes", "")).options(options).connect();
            }
            users++;
        }

        synchronized void leave() {
            if (--users == 0 && client != null) {
                client.close();
                client = null;
                tables.clear();
            }
        }

        RemoteHashMap<String, Map<String, byte[]>> table(String name) {
            return tables.computeIfAbsent(name, _ -> Objects.requireNonNull(client).map(name, Codec.UTF_8, RECORDS).open());
        }
    }

    /// YCSB calls this.
    public YcsbBinding() {
    }

    private static Map<String, byte[]> read(CodecInput in) {
        Map<String, byte[]> fields = new LinkedHashMap<>();
        while (in.remaining() > 0) {
            fields.put(in.getString(), in.getBytes());
        }
        return fields;
    }

    private static Map<String, byte[]> bytes(Map<String, ByteIterator> values) {
        return new LinkedHashMap<>(Maps.transformValues(values, ByteIterator::toArray));
    }

    @Override
    public void init() {
        SHARED.enter(getProperties());
    }

    @Override
    public void cleanup() {
        SHARED.leave();
    }

    @Override
    public Status read(String table, String key, @Nullable Set<String> fields, Map<String, ByteIterator> result) {
        Map<String, byte[]> stored = SHARED.table(table).get(key);
        if (stored == null) {
            return Status.NOT_FOUND;
        }
        stored.forEach((name, bytes) -> {
            if (fields == null || fields.contains(name)) {
                result.put(name, new ByteArrayByteIterator(bytes));
            }
        });
        return Status.OK;
    }

    @Override
    @SuppressWarnings({"JdkObsolete", "NonApiType"}) // The signature is YCSB's.
    public Status scan(String table, String first, int count, Set<String> fields, Vector<HashMap<String, ByteIterator>> result) {
        return Status.NOT_IMPLEMENTED;
    }

    @Override
    public Status update(String table, String key, Map<String, ByteIterator> values) {
        Map<String, byte[]> changed = bytes(values);
        return SHARED.table(table).computeIfPresent(key, (_, fields) -> {
            fields.putAll(changed);
            return fields;
        }) == null ? Status.NOT_FOUND : Status.OK;
    }

    @Override
    public Status insert(String table, String key, Map<String, ByteIterator> values) {
        SHARED.table(table).set(key, bytes(values));
        return Status.OK;
    }

    @Override
    public Status delete(String table, String key) {
        return SHARED.table(table).delete(key) ? Status.OK : Status.NOT_FOUND;
    }
}
