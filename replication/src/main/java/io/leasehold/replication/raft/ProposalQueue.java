package io.leasehold.replication.raft;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/// Holds the requests that wait for a group's next entry. One thread takes them, and any may add and withdraw them.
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
            if (isEnough()) {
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

    /// Lingers until `expected` requests wait, but for `nanos` at most. Unless that has succeeded lately, it lingers only while they keep
    /// coming.
    void linger(int expected, long nanos) throws InterruptedException {
        lock.lock();
        try {
            awaited = expected;
            boolean isPatient = impatientWaits == 0;
            for (int lull = 0, seen = -1; lull < LULLS && (isPatient || waiting.size() > seen) && !isEnough(); lull++) {
                seen = waiting.size();
                long _ = changed.awaitNanos(nanos / LULLS);
            }
            impatientWaits = isEnough() ? 0 : isPatient ? IMPATIENT_WAITS : impatientWaits - 1;
        } finally {
            awaited = 1;
            lock.unlock();
        }
    }

    /// Waits for a request, and removes the oldest ones that fit into a batch.
    ///
    /// @return empty if the queue is closed
    List<T> take() throws InterruptedException {
        lock.lock();
        try {
            while (!isEnough()) {
                changed.await();
            }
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
