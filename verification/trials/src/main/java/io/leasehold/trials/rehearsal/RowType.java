package io.leasehold.trials.rehearsal;

import io.leasehold.structures.Codec;
import io.leasehold.structures.ObjectType;
import java.io.DataInput;
import java.io.IOException;

/// The type of the rehearsal's object, which is a row of numbers.
public final class RowType implements ObjectType<long[], RowType.Access, Long> {
    /// Sets a cell, or reads it if `value` is negative.
    public record Access(int cell, long value) {
    }

    /// For [java.util.ServiceLoader].
    public RowType() {
    }

    @Override
    public String name() {
        return "row/1";
    }

    @Override
    public Codec<Access> operations() {
        return Codec.ofRecord(Access.class);
    }

    @Override
    public Codec<Long> results() {
        return Codec.LONG;
    }

    @Override
    public long[] create() {
        return new long[RehearsedCells.CELLS];
    }

    @Override
    public Long apply(long[] row, Access access) {
        if (!isQuery(access)) {
            row[access.cell] = access.value;
        }
        return row[access.cell];
    }

    @Override
    public boolean isQuery(Access access) {
        return access.value < 0;
    }

    @Override
    public long sizeBytes(long[] row) {
        return (long) row.length * Long.BYTES;
    }

    @Override
    public Snapshot snapshot(long[] row) {
        long[] copy = row.clone();
        return out -> {
            for (long value : copy) {
                out.writeLong(value);
            }
        };
    }

    @Override
    public long[] restore(DataInput in) throws IOException {
        long[] row = create();
        for (int cell = 0; cell < row.length; cell++) {
            row[cell] = in.readLong();
        }
        return row;
    }
}
