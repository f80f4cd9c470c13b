package io.leasehold.lease.internal.node.grant;

import io.leasehold.lease.internal.protocol.ControlCodec;
import io.leasehold.lease.internal.protocol.ReplyEncoder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The last requests of a session and their encoded answers, so that a request which is sent again, because its answer was lost with the
/// queue pair, is not carried out again. Once it is full, a new request takes the place and the buffer of the oldest. For one thread.
public final class SessionReplies {
    /// Most requests of one session that may wait for their answers; a client of ours never has more than
    /// [ControlCodec#REQUESTS_MAX].
    public static final int UNANSWERED_MAX = ControlCodec.RECEIVES;
    private static final byte[] NONE = {};

    private final List<Entry> unanswered = new ArrayList<>();
    private final ArrayDeque<Entry> answered = new ArrayDeque<>();
    /// The ids of our clients grow, so a new request needs no search.
    private long greatestId = Long.MIN_VALUE;

    private static final class Entry {
        long requestId;
        byte[] reply = NONE;
        int length;
    }

    /// What became of a request.
    public enum Seen {
        /// It is new, and unanswered from now on.
        NEW,
        /// It is being carried out.
        UNANSWERED,
        /// It has an answer; see [#sendAgain].
        ANSWERED,
        /// It is new, but too many are unanswered.
        TOO_MANY
    }

    public Seen see(long requestId) {
        if (requestId <= greatestId) {
            if (indexOfUnanswered(requestId) >= 0) {
                return Seen.UNANSWERED;
            }
            if (findAnswered(requestId) != null) {
                return Seen.ANSWERED;
            }
        }
        if (unanswered.size() == UNANSWERED_MAX) {
            return Seen.TOO_MANY;
        }
        greatestId = Math.max(greatestId, requestId);
        Entry entry = unanswered.size() + answered.size() < ControlCodec.REPLIES_REMEMBERED ? new Entry() : answered.removeFirst();
        entry.requestId = requestId;
        unanswered.add(entry);
        return Seen.NEW;
    }

    private int indexOfUnanswered(long requestId) {
        int index = unanswered.size() - 1;
        while (index >= 0 && unanswered.get(index).requestId != requestId) {
            index--;
        }
        return index;
    }

    private @Nullable Entry findAnswered(long requestId) {
        return answered.stream().filter(entry -> entry.requestId == requestId).findAny().orElse(null);
    }

    /// Sends the answer to a request that was [Seen#ANSWERED].
    public void sendAgain(long requestId, ControlConnection connection) {
        Entry entry = findAnswered(requestId);
        if (entry == null) {
            throw new IllegalArgumentException("request " + requestId + " has no answer");
        }
        connection.send(entry.reply, entry.length);
    }

    /// Keeps the answer of a request.
    ///
    /// @return whether it was unanswered until now
    boolean answer(long requestId, ReplyEncoder reply) {
        int index = indexOfUnanswered(requestId);
        if (index < 0) {
            return false;
        }
        Entry entry = unanswered.remove(index);
        entry.length = reply.length();
        if (entry.reply.length < entry.length) {
            entry.reply = new byte[entry.length];
        }
        System.arraycopy(reply.bytes(), 0, entry.reply, 0, entry.length);
        answered.add(entry);
        return true;
    }

    /// The requests that have no answer, in the order they came.
    public List<Long> unanswered() {
        return unanswered.stream().map(entry -> entry.requestId).toList();
    }
}
