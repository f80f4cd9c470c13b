package io.leasehold.replication.raft;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/// Holds the requests that wait for a group's next entry. One thread takes them, and any may add and withdraw them. Only the
/// holder of the *turn* makes an entry: the taker has it from each batch on, and any thread may take it while nothing waits.
///
/// An entry costs far more than a request in it. Callers that have just had their responses tend to come back at once, so the taker may
/// linger for them. Otherwise the first to return would get an entry of its own, and the others would wait for two.
final class ProposalQueue<T> {
    /// The taker stops lingering when no request has come for this part of its time.
    private static final int LULLS = 4;

    /// After a full linger has failed to gather enough requests, this many lingers end as soon as requests stop coming.
    private static final int IMPATIENT_WAITS = 8;

    private final int batchBytes;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private final SequencedMap<T, Integer> waiting = new LinkedHashMap<>();
    private long waitingBytes;
    /// So many requests wake the taker.
    private int awaited = 1;
    private boolean isTurnTaken;
    /// Whether the taker sleeps without a timeout, and whether a turn has begun since it last woke.
    private boolean isAsleep;
    private boolean hasHadTurn;
    /// How many callers the last entry has seen, and how long the taker may linger for them.
    private int callers;
    private long lingerNanos;
    private int impatientWaits;
    private boolean isClosed;

    /// @param batchBytes the most that a batch of several requests has
    ProposalQueue(int batchBytes) {
        this.batchBytes = batchBytes;
    }

    /// Returns false, and adds nothing, if the queue is closed.
    boolean add(T request, int bytes) {
        lock.lock();
        try {
            if (isClosed) {
                return false;
            }
            waiting.put(request, bytes);
            waitingBytes += bytes;
            if (isEnough() && !isTurnTaken) {
                changed.signal();
            }
            return true;
        } finally {
            lock.unlock();
        }
    }

    private boolean isEnough() {
        return waiting.size() >= awaited || waitingBytes >= batchBytes || isClosed;
    }

    /// Removes a request unless it has been taken.
    void withdraw(T request) {
        lock.lock();
        try {
            Integer bytes = waiting.remove(request);
            waitingBytes -= bytes == null ? 0 : bytes;
        } finally {
            lock.unlock();
        }
    }

    int size() {
        lock.lock();
        try {
            return waiting.size();
        } finally {
            lock.unlock();
        }
    }

    /// Takes the turn for a request that has not been added, unless others wait or are expected.
    boolean tryTakeTurn() {
        lock.lock();
        try {
            if (isTurnTaken || isClosed || callers > 1 || !waiting.isEmpty()) {
                return false;
            }
            beginTurn();
            if (isAsleep) {
                changed.signal();
            }
            return true;
        } finally {
            lock.unlock();
        }
    }

    private void beginTurn() {
        isTurnTaken = true;
        hasHadTurn = true;
    }

    /// Ends the turn, on any thread.
    ///
    /// @param served how many requests it has had. If there were others, the taker lingers for as many as were in it or wait now.
    /// @param nanos the longest that it lingers
    void endTurn(int served, long nanos) {
        lock.lock();
        try {
            isTurnTaken = false;
            callers = served == 0 ? 0 : served + waiting.size();
            lingerNanos = nanos;
            if (callers > 1 || isEnough()) {
                changed.signal();
            }
        } finally {
            lock.unlock();
        }
    }

    /// Unless that has succeeded lately, it lingers only while requests keep coming.
    private void linger() throws InterruptedException {
        try {
            awaited = callers;
            boolean isPatient = impatientWaits == 0;
            for (int lull = 0, seen = -1; lull < LULLS && (isPatient || waiting.size() > seen) && !isEnough(); lull++) {
                seen = waiting.size();
                long _ = changed.awaitNanos(lingerNanos / LULLS);
            }
            impatientWaits = isEnough() ? 0 : isPatient ? IMPATIENT_WAITS : impatientWaits - 1;
        } finally {
            awaited = 1;
            callers = 0;
        }
    }

    /// The taker keeps a timeout while turns follow each other, so that none has to wake it.
    @SuppressWarnings("WaitNotInLoop") // The caller has the loop.
    private void pause(long lookNanos, Runnable look) throws InterruptedException {
        isAsleep = !isTurnTaken && !hasHadTurn;
        hasHadTurn = false;
        if (isAsleep) {
            changed.await();
            isAsleep = false;
        } else if (changed.awaitNanos(lookNanos) <= 0 && isTurnTaken) {
            lock.unlock();
            try {
                look.run();
            } finally {
                lock.lock();
            }
        }
    }

    /// Waits for a request and for the turn, and removes the oldest requests that fit into a batch.
    ///
    /// @param look runs after each `lookNanos` of waiting for the turn, and may end that
    /// @return empty if the queue is closed
    List<T> take(long lookNanos, Runnable look) throws InterruptedException {
        lock.lock();
        try {
            while (isTurnTaken || callers > 1 || !isEnough()) {
                if (!isTurnTaken && callers > 1) {
                    linger();
                } else {
                    pause(lookNanos, look);
                }
            }
            beginTurn();
            List<T> batch = new ArrayList<>();
            long leftBytes = batchBytes;
            while (!waiting.isEmpty() && (batch.isEmpty() || waiting.firstEntry().getValue() <= leftBytes)) {
                Map.Entry<T, Integer> first = waiting.pollFirstEntry();
                batch.add(first.getKey());
                leftBytes -= first.getValue();
                waitingBytes -= first.getValue();
            }
            return batch;
        } finally {
            lock.unlock();
        }
    }

    /// Removes the oldest requests that fit into `bytes` together, past those that do not. It does not wait.
    ///
    /// @param eachBytes the most that one of them has
    List<T> takeWithin(int bytes, int eachBytes) {
        lock.lock();
        try {
            List<T> batch = new ArrayList<>();
            int leftBytes = bytes;
            for (Map.Entry<T, Integer> request : waiting.entrySet()) {
                if (request.getValue() <= Math.min(leftBytes, eachBytes)) {
                    batch.add(request.getKey());
                    leftBytes -= request.getValue();
                }
            }
            batch.forEach(this::withdraw);
            return batch;
        } finally {
            lock.unlock();
        }
    }

    /// Takes no more requests, and removes those that wait.
    List<T> close() {
        lock.lock();
        try {
            isClosed = true;
            changed.signal();
            List<T> left = List.copyOf(waiting.keySet());
            waiting.clear();
            return left;
        } finally {
            lock.unlock();
        }
    }
}
