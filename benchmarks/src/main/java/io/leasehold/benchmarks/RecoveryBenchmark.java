package io.leasehold.benchmarks;

import io.leasehold.benchmarks.worker.ForgottenLease;
import io.leasehold.lease.RemoteAddress;
import io.leasehold.lease.Session;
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

/// What it costs to go on after a refused access: from the access that the node's device refuses, which breaks the queue pair, to
/// the first that is carried out again, on a spare one.
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Fork(1)
@Warmup(iterations = 3, time = 500, timeUnit = TimeUnit.MILLISECONDS)
@Measurement(iterations = 5, time = 500, timeUnit = TimeUnit.MILLISECONDS)
public class RecoveryBenchmark {
    private Session session;
    private RemoteAddress memory;
    private ForgottenLease lease;

    /// Connects a session.
    @Setup(Level.Trial)
    public void start(NodeState state) {
        session = Session.connect(state.node().address(), state.options());
        memory = session.allocate(ForgottenLease.BYTES);
    }

    /// Has a lease end unnoticed.
    @Setup(Level.Invocation)
    public void expire() {
        lease = new ForgottenLease(session, memory);
    }

    /// A refused access, and one that is carried out.
    @Benchmark
    public long recover() {
        return lease.recover();
    }

    /// Makes room for the next one.
    @TearDown(Level.Invocation)
    public void relinquish() {
        lease.close();
    }

    /// Ends the session.
    @TearDown(Level.Trial)
    public void stop() {
        session.close();
    }
}
