package io.leasehold.benchmarks.workload;

import com.google.common.base.Preconditions;
import java.io.Serializable;
import java.util.SplittableRandom;

/// The three applications of Blizzard's evaluation, on data that a seed determines.
public enum ObjectWorkload {
    /// Keys and values of 8 bytes, uniform, half writes.
    MAP(2),
    /// Each new edge joins a Zipfian vertex to a uniform one, so the degrees follow a power law. Half of the operations read a degree.
    GRAPH(2),
    /// One Zipfian vote, of which a fifth are against, for 19 reads of the top 8.
    VOTES(20);

    public static final int TOP = 8;

    private final int operationsPerWrite;

    /// A client of the subject. Thread-safe.
    public interface Store {
        void put(long key, long value);

        long get(long key);

        void addEdge(long one, long other);

        long degree(long vertex);

        void vote(long article, boolean isFor);

        /// Returns how many it has found.
        int top();
    }

    /// Connects in a worker's process, for as long as that lives.
    public interface Opener extends Serializable {
        Store open();
    }

    ObjectWorkload(int operationsPerWrite) {
        this.operationsPerWrite = operationsPerWrite;
    }

    /// Stores an item for the first time.
    public void load(Store store, long item, Zipfian popular, SplittableRandom random) {
        switch (this) {
            case MAP -> store.put(item, ~item);
            case GRAPH -> store.addEdge(popular.draw(random), item);
            case VOTES -> store.vote(item, random.nextInt(5) > 0);
        }
    }

    /// Runs one operation, and checks the result of a read.
    public void step(Store store, long items, Zipfian popular, SplittableRandom random) {
        long item = this == VOTES ? popular.draw(random) : random.nextLong(items);
        if (random.nextInt(operationsPerWrite) == 0) {
            load(store, item, popular, random);
            return;
        }
        boolean isRight = switch (this) {
            case MAP -> store.get(item) == ~item;
            case GRAPH -> store.degree(item) > 0;
            case VOTES -> store.top() == TOP;
        };
        Preconditions.checkState(isRight, "a read of %s has a wrong result", this);
    }
}
