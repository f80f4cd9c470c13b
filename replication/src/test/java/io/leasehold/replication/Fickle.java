package io.leasehold.replication;

import com.google.common.base.Preconditions;
import io.leasehold.structures.Codec;
import io.leasehold.structures.ObjectType;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/// Adds up the lengths of its operations, and fails at its snapshots as a test tells it to. The empty operation is a query.
public final class Fickle implements ObjectType<AtomicLong, byte[], Long> {
    private final CompletableFuture<Boolean> mended = new CompletableFuture<>();
    private final AtomicInteger hangs = new AtomicInteger();
    private final AtomicInteger openSnapshots = new AtomicInteger();
    private volatile Fault fault = Fault.NONE;

    public enum Fault { NONE, CAPTURE_THROWS, CAPTURE_HANGS, WRITE_THROWS, WRITE_HANGS, RELEASE_HANGS, RESTORE_HANGS }

    public void fail(Fault next) {
        fault = next;
    }

    /// Also ends the code that hangs.
    public void mend() {
        fault = Fault.NONE;
        mended.complete(true);
    }

    public int hangs() {
        return hangs.get();
    }

    public int openSnapshots() {
        return openSnapshots.get();
    }

    private void hangAt(Fault place) {
        if (fault == place) {
            hangs.incrementAndGet();
            mended.join();
        }
    }

    @Override
    public String name() {
        return "fickle/1";
    }

    @Override
    public Codec<byte[]> operations() {
        return Codec.BYTES;
    }

    @Override
    public Codec<Long> results() {
        return Codec.LONG;
    }

    @Override
    public AtomicLong create() {
        return new AtomicLong();
    }

    @Override
    public boolean isQuery(byte[] operation) {
        return operation.length == 0;
    }

    @Override
    public Long apply(AtomicLong state, byte[] operation) {
        return state.addAndGet(operation.length);
    }

    @Override
    public long sizeBytes(AtomicLong state) {
        return Long.BYTES;
    }

    @Override
    public Snapshot snapshot(AtomicLong state) {
        Preconditions.checkState(fault != Fault.CAPTURE_THROWS, "it cannot capture");
        long total = state.get();
        openSnapshots.incrementAndGet();
        hangAt(Fault.CAPTURE_HANGS);
        return new Snapshot() {
            @Override
            public void writeTo(DataOutput out) throws IOException {
                out.writeLong(total);
                Preconditions.checkState(fault != Fault.WRITE_THROWS, "it cannot write");
                hangAt(Fault.WRITE_HANGS);
            }

            @Override
            public void release() {
                hangAt(Fault.RELEASE_HANGS);
                openSnapshots.decrementAndGet();
            }
        };
    }

    @Override
    public AtomicLong restore(DataInput in) throws IOException {
        hangAt(Fault.RESTORE_HANGS);
        return new AtomicLong(in.readLong());
    }
}
