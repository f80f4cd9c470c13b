package io.leasehold.examples.votes;

import com.google.common.base.Preconditions;
import io.leasehold.structures.Codec;
import io.leasehold.structures.ObjectType;
import java.io.DataInput;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;

/// An object type that counts the votes for articles, and keeps the articles in the order of their votes.
public final class Ranking implements ObjectType<Ranking.State, Ranking.Request, List<Ranking.Score>> {
    private static final int TITLE_LENGTH_MAX = 100;
    private static final int ARTICLE_BYTES = 200 + 2 * TITLE_LENGTH_MAX;

    /// A vote for an article, or a query for the best.
    ///
    /// @param article empty for a query
    /// @param best how many articles a query wants; 0 for a vote
    public record Request(String article, int best) {
        /// Adds a vote, and returns the article's score.
        public static Request vote(String article) {
            return new Request(article, 0);
        }

        /// Returns the `count` articles with the most votes, the best first.
        public static Request top(int count) {
            return new Request("", count);
        }
    }

    /// An article and its votes.
    ///
    /// @param article its title
    /// @param votes how many it has
    public record Score(String article, long votes) {
    }

    /// Votes for different articles run at the same time, so both collections are concurrent.
    public static final class State {
        private final Map<String, Score> byArticle = new ConcurrentHashMap<>();
        private final NavigableSet<Score> ranked =
                new ConcurrentSkipListSet<>(Comparator.comparingLong(Score::votes).reversed().thenComparing(Score::article));

        private State() {
        }

        private Score add(String article, long votes) {
            Score old = byArticle.getOrDefault(article, new Score(article, 0));
            Score score = new Score(article, old.votes + votes);
            byArticle.put(article, score);
            ranked.remove(old);
            ranked.add(score);
            return score;
        }
    }

    /// For the service loader, and for clients.
    public Ranking() {
    }

    @Override
    public String name() {
        return "votes/1";
    }

    @Override
    public Codec<Request> operations() {
        return Codec.ofRecord(Request.class);
    }

    @Override
    public Codec<List<Score>> results() {
        return Codec.listOf(Codec.ofRecord(Score.class));
    }

    @Override
    public State create() {
        return new State();
    }

    @Override
    public void check(State state, Request request) {
        Preconditions.checkArgument(isQuery(request) || request.article.length() <= TITLE_LENGTH_MAX, "the title is too long");
    }

    @Override
    public List<Score> apply(State state, Request request) {
        return isQuery(request) ? state.ranked.stream().limit(request.best).toList() : List.of(state.add(request.article, 1));
    }

    @Override
    public boolean isQuery(Request request) {
        return request.article.isEmpty();
    }

    /// Two votes for one article leave the same state in either order, but not the same results.
    @Override
    public boolean commute(Request first, Request second) {
        return !first.article.equals(second.article);
    }

    @Override
    public long sizeBytes(State state) {
        return (long) ARTICLE_BYTES * state.byArticle.size();
    }

    @Override
    public Snapshot snapshot(State state) {
        List<Score> scores = List.copyOf(state.ranked);
        return out -> {
            out.writeInt(scores.size());
            for (Score score : scores) {
                out.writeUTF(score.article);
                out.writeLong(score.votes);
            }
        };
    }

    @Override
    public State restore(DataInput in) throws IOException {
        State state = new State();
        for (int left = in.readInt(); left > 0; left--) {
            state.add(in.readUTF(), in.readLong());
        }
        return state;
    }
}
