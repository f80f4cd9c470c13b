package io.leasehold.lease.internal.time;

import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/// Keeps timers in the order of their deadlines. Those with one deadline form a ring, and only the first of them is in the tree, so a
/// caller with many timers should round its deadlines. Not thread-safe.
public final class TimerQueue<E> {

    private final NavigableMap<Long, Timer<E>> firsts = new TreeMap<>((one, other) -> Long.signum(one - other));

    /// Holds a payload, whether or not it is set.
    public static final class Timer<E> {

        private final E payload;
        private long nanos;
        private boolean isSet;
        private boolean isFirst;
        private Timer<E> previous = this;
        private Timer<E> next = this;

        public Timer(E payload) {
            this.payload = payload;
        }

        public boolean isSet() {
            return isSet;
        }
    }

    /// Sets a timer, which may be set already.
    public void set(Timer<E> timer, long deadlineNanos) {
        cancel(timer);
        Timer<E> first = firsts.putIfAbsent(deadlineNanos, timer);
        timer.nanos = deadlineNanos;
        timer.isSet = true;
        timer.isFirst = first == null;
        if (first != null) {
            timer.next = first;
            timer.previous = first.previous;
            first.previous.next = timer;
            first.previous = timer;
        }
    }

    /// Takes a timer out, if it is set.
    public void cancel(Timer<E> timer) {
        if (timer.isFirst && timer.next.equals(timer)) {
            firsts.remove(timer.nanos);
        } else if (timer.isFirst) {
            timer.next.isFirst = true;
            firsts.put(timer.nanos, timer.next);
        }
        timer.previous.next = timer.next;
        timer.next.previous = timer.previous;
        timer.previous = timer;
        timer.next = timer;
        timer.isFirst = false;
        timer.isSet = false;
    }

    /// Takes out the timers that are due at `nowNanos`, and adds their payloads to `due`, the earliest first.
    public void expire(long nowNanos, List<? super E> due) {
        while (!firsts.isEmpty() && firsts.firstKey() - nowNanos <= 0) {
            Timer<E> first = firsts.firstEntry().getValue();
            due.add(first.payload);
            cancel(first);
        }
    }

    /// When the first timer is due; [Long#MAX_VALUE] if none is set.
    public long nextNanos() {
        return firsts.isEmpty() ? Long.MAX_VALUE : firsts.firstKey();
    }

    /// How many different deadlines it has.
    public int deadlines() {
        return firsts.size();
    }
}
