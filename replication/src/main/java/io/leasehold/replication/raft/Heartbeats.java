package io.leasehold.replication.raft;

import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.replicated.Peers;
import io.leasehold.structures.internal.replicated.protocol.Answer;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import io.leasehold.structures.internal.replicated.protocol.Encoder;
import io.leasehold.structures.internal.replicated.protocol.Place;
import io.leasehold.structures.internal.replicated.protocol.Request;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LogAppender;

/// Coalesces the heartbeats of idle groups: one short message to a member stands for those of all groups in which it has nothing to learn.
///
/// Ratis sends a heartbeat when it has not heard from a follower for half an election timeout. This message comes a little earlier, and its
/// confirmation counts as having heard. Whatever keeps a confirmation from coming thus only brings Ratis's own heartbeats back.
/// Thread-safe.
final class Heartbeats {

    private static final System.Logger LOG = System.getLogger(Heartbeats.class.getName());
    private static final int PERCENT_OF_ELECTION_TIMEOUT = 45;

    private final Peers peers;
    private final Surroundings node;
    /// By their members, each of which has a thread while it is here. Guarded by this.
    private final Map<Integer, List<LogAppender>> appenders = new HashMap<>();

    /// The message is a list of these, and its response a list of truth values.
    ///
    /// @param index of the leader's last entry, which is committed
    record Beat(int group, long term, long index) {

        static Beat decode(Decoder in) {
            return new Beat(in.i32(), in.i64(), in.i64());
        }

        void encode(Encoder out) {
            out.i32(group).i64(term).i64(index);
        }
    }

    Heartbeats(Peers peers, Surroundings node) {
        this.peers = peers;
        this.node = node;
    }

    /// The response to a message.
    static byte[] confirm(byte[] message, Predicate<Beat> follows) {
        List<Beat> beats = Decoder.read(message, in -> in.list(Beat::decode));
        return new Encoder().list(beats, (out, beat) -> out.bool(follows.test(beat))).toBytes();
    }

    /// Stands in for an appender until that stops.
    synchronized void add(LogAppender appender) {
        int member = Names.node(appender.getFollowerId());
        if (!appenders.containsKey(member)) {
            Threads.daemon("leasehold-heartbeats-" + member).start(() -> run(member));
        }
        appenders.computeIfAbsent(member, _ -> new ArrayList<>()).add(appender);
    }

    private synchronized List<LogAppender> running(int member) {
        List<LogAppender> all = Objects.requireNonNull(appenders.get(member));
        if (all.removeIf(appender -> !appender.isRunning()) && all.isEmpty()) {
            appenders.remove(member);
        }
        return List.copyOf(all);
    }

    private void run(int member) {
        long pauseNanos = node.timeouts().election().toNanos() * PERCENT_OF_ELECTION_TIMEOUT / 100;
        while (true) {
            LockSupport.parkNanos(pauseNanos);
            List<LogAppender> all = running(member);
            if (all.isEmpty()) {
                return;
            }
            try {
                send(member, all);
            } catch (RuntimeException e) {
                LOG.log(Level.DEBUG, "a member gets a heartbeat from each group", e);
            }
        }
    }

    private void send(int member, List<LogAppender> all) {
        List<Beat> beats = new ArrayList<>();
        List<FollowerInfo> followers = new ArrayList<>();
        for (LogAppender appender : all) {
            Beat beat = new Beat(Names.group(appender.getServer().getMemberId().getGroupId()),
                    appender.getServer().getInfo().getCurrentTerm(), appender.getFollower().getMatchIndex());
            // The last check shows that the term is still this leader's.
            if (!appender.hasAppendEntries() && appender.getFollower().getCommitIndex() == beat.index
                    && node.condition().get().mayLead(beat.group) && appender.isRunning()) {
                beats.add(beat);
                followers.add(appender.getFollower());
            }
        }
        if (beats.isEmpty()) {
            return;
        }
        Request.Raft call = new Request.Raft(Transport.HEARTBEATS, new Encoder().list(beats, (out, beat) -> beat.encode(out)).toBytes());
        byte[] request = new Request(peers.cluster(), Place.CATALOGUE.group(), call).encode();
        if (peers.call(member, request, node.timeouts().append()).answer() instanceof Answer.Data(byte[] response)) {
            List<Boolean> confirmed = Decoder.read(response, in -> in.list(Decoder::bool));
            for (int i = 0; i < followers.size(); i++) {
                if (confirmed.get(i)) {
                    followers.get(i).updateLastRpcResponseTime();
                }
            }
        }
    }
}
