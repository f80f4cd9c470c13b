package io.leasehold.structures.internal.client.counter;

import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.structures.internal.client.bytes.Words;
import io.leasehold.structures.internal.client.handle.Engine;
import io.leasehold.structures.internal.client.handle.EngineRunner;
import io.leasehold.structures.internal.memory.Access;
import io.leasehold.structures.internal.memory.Memory;
import io.leasehold.structures.internal.memory.StaleAccess;
import io.leasehold.structures.internal.retry.RetryBudget;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.util.function.ToIntFunction;

/// Runs the operations of a counter on one memory. Thread-safe.
///
/// ```
/// root   format:64 | value:64 | zero up to 128 bytes        little-endian
/// ```
public record CounterEngine(Memory memory, String description, TimeLimit timeout) implements Engine<CounterEngine> {
    /// "LHLONG", and the version in the lowest byte.
    public static final long FORMAT = 0x4C48_4C4F_4E47_0001L;
    public static final int ROOT_BYTES = 128;

    private static final int VALUE_OFFSET = Long.BYTES;

    /// Opens the counter in `memory`, and creates it with the value 0 if there is none.
    ///
    /// @throws IllegalArgumentException if `memory` holds something else
    public static CounterEngine open(Memory memory, String name, TimeLimit timeout) {
        CounterEngine counter = new CounterEngine(memory, "an operation on counter '" + name + "'", timeout);
        // Another kind of structure that is being created has the first word 0 too.
        long format = memory.rootBytes() == ROOT_BYTES ? counter.read(0) : -1;
        if (format == 0) {
            format = counter.change(access -> access.compareAndSwap(memory.root(), 0, FORMAT));
        }
        if (format != 0 && format != FORMAT) {
            throw new IllegalArgumentException("'" + name + "' is no counter, or one of a later format");
        }
        return counter;
    }

    @Override
    public CounterEngine on(Memory other) {
        return new CounterEngine(other, description, timeout);
    }

    /// The words of the root from the value on.
    record Direct(EngineRunner<CounterEngine> calls) implements Words {
        @Override
        public long readWord(long offset) {
            return calls.call(counter -> counter.read(VALUE_OFFSET + offset));
        }

        @Override
        public long fetchAndAdd(long offset, long addend) {
            return calls.call(counter -> counter.change(access -> access.fetchAndAdd(counter.addressOf(offset), addend)));
        }

        @Override
        public long compareAndSwap(long offset, long expected, long desired) {
            return calls.call(counter -> counter.change(access -> access.compareAndSwap(counter.addressOf(offset), expected, desired)));
        }

        @Override
        public void close() {
            calls.close();
        }
    }

    private long addressOf(long offset) {
        return memory.root() + VALUE_OFFSET + offset;
    }

    private long read(long offset) {
        RetryBudget budget = timeout.budget(memory, description);
        while (true) {
            try (Access access = memory.access()) {
                return access.readWordNow(memory.root() + offset);
            } catch (StaleAccess | OutcomeUnknownException e) {
                budget.retry("read", e);
            }
        }
    }

    /// Executes one atomic, and returns the word before it. It never repeats one that is in doubt: the word cannot tell.
    private long change(ToIntFunction<Access> atomic) {
        memory.requireWritable();
        RetryBudget budget = timeout.budget(memory, description);
        while (true) {
            try (Access access = memory.access()) {
                int position = -1;
                try {
                    position = atomic.applyAsInt(access);
                    access.execute();
                } catch (StaleAccess e) {
                    if (position < 0 || !access.executed(position)) {
                        budget.retry("update", e);
                        continue;
                    }
                }
                return access.previous(position);
            }
        }
    }
}
