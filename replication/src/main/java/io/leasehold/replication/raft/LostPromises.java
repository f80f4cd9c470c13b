package io.leasehold.replication.raft;

import com.google.common.collect.Comparators;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.protocol.TermIndex;

/// An upper bound on what a replica may have promised and then forgotten, because its directory was rolled back. The replica acts as if it
/// had made these promises.
///
/// @param term the latest in which it may have voted or followed
/// @param last the last entry that it may have acknowledged
public record LostPromises(long term, TermIndex last) {
    public static final LostPromises NONE = new LostPromises(0, TermIndex.INITIAL_VALUE);
    /// The replica neither votes nor follows.
    public static final LostPromises UNKNOWN = new LostPromises(Long.MAX_VALUE, TermIndex.valueOf(Long.MAX_VALUE, 0));

    public boolean areKnown() {
        return term != Long.MAX_VALUE;
    }

    public LostPromises and(LostPromises other) {
        return new LostPromises(Math.max(term, other.term), Comparators.max(last, other.last));
    }

    /// Whether the replica's own log now keeps it from breaking them.
    public boolean areCoveredBy(LogExtent own) {
        return own.applied().getTerm() >= term && own.applied().compareTo(last) >= 0;
    }

    /// Whether the replica may support a candidate, which may be itself.
    boolean allow(RequestVoteRequestProto request) {
        return (request.getPreVote() || request.getCandidateTerm() > term)
                && TermIndex.valueOf(request.getCandidateLastEntry()).compareTo(last) >= 0;
    }
}
