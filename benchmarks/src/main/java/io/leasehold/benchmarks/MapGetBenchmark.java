package io.leasehold.benchmarks;

import io.leasehold.benchmarks.workload.Records;
import io.leasehold.structures.Codec;
import io.leasehold.structures.RemoteHashMap;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/// What a `get` costs whose entry's place is remembered, keys of 16 and values of 64 bytes; and, with `-prof gc`, what it allocates
/// when the value is an object of its own, and when it goes to one of the caller's.
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Fork(1)
@Warmup(iterations = 3, time = 500, timeUnit = TimeUnit.MILLISECONDS)
@Measurement(iterations = 5, time = 500, timeUnit = TimeUnit.MILLISECONDS)
public class MapGetBenchmark {
    private static final int ENTRIES = 4096;
    private static final int VALUE_BYTES = 64;

    private final byte[][] keys = new byte[ENTRIES][];
    private final ValueHolder holder = new ValueHolder(VALUE_BYTES);
    private RemoteHashMap<byte[], byte[]> arrays;
    private RemoteHashMap<byte[], ValueHolder> flyweights;
    private int next;

    /// Fills both maps.
    @Setup(Level.Trial)
    public void start(NodeState state) {
        arrays = RemoteHashMap.open(state.session(), "arrays", Codec.BYTES, Codec.BYTES);
        flyweights = RemoteHashMap.open(state.session(), "flyweights", Codec.BYTES, holder.codec());
        Records records = new Records(VALUE_BYTES);
        for (int entry = 0; entry < ENTRIES; entry++) {
            keys[entry] = Records.key(entry);
            arrays.set(keys[entry], records.value(entry));
            holder.set(records.value(entry));
            flyweights.set(keys[entry], holder);
        }
    }

    private byte[] nextKey() {
        return keys[next++ & ENTRIES - 1];
    }

    /// The value is a new array.
    @Benchmark
    public byte[] array() {
        return Objects.requireNonNull(arrays.get(nextKey()));
    }

    /// The value goes to the caller's holder.
    @Benchmark
    public byte[] flyweight() {
        return Objects.requireNonNull(flyweights.get(nextKey())).bytes();
    }

    /// Closes both maps.
    @TearDown(Level.Trial)
    public void stop() {
        flyweights.close();
        arrays.close();
    }
}
