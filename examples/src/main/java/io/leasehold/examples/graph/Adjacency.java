package io.leasehold.examples.graph;

import io.leasehold.structures.Codec;
import io.leasehold.structures.ObjectType;
import java.io.DataInput;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.LongStream;

/// An object type for an undirected graph. A change updates the adjacency lists of both ends of its edge, atomically.
public final class Adjacency implements ObjectType<Adjacency.State, Adjacency.Request, List<Long>> {
    private static final int VERTEX_BYTES = 150;
    private static final int ARC_BYTES = 64;

    /// What a request does.
    public enum Verb {
        /// Adds the edge, and returns nothing.
        LINK,
        /// Removes the edge, and returns nothing.
        UNLINK,
        /// Returns the neighbours of `from` in ascending order.
        NEIGHBOURS
    }

    /// An operation on an edge, or on its first vertex.
    ///
    /// @param verb what to do
    /// @param from one end
    /// @param to the other end
    public record Request(Verb verb, long from, long to) {
    }

    /// Changes that run at the same time share no vertex, so only the outer map is concurrent.
    public static final class State {
        private final Map<Long, Set<Long>> lists = new ConcurrentHashMap<>();
        private final LongAdder arcs = new LongAdder();

        private State() {
        }

        private void set(long from, long to, boolean isLinked) {
            Set<Long> list = lists.computeIfAbsent(from, _ -> new TreeSet<>());
            if (isLinked ? list.add(to) : list.remove(to)) {
                arcs.add(isLinked ? 1 : -1);
            }
            if (list.isEmpty()) {
                lists.remove(from);
            }
        }
    }

    /// For the service loader, and for clients.
    public Adjacency() {
    }

    @Override
    public String name() {
        return "graph/1";
    }

    @Override
    public Codec<Request> operations() {
        return Codec.ofRecord(Request.class);
    }

    @Override
    public Codec<List<Long>> results() {
        return Codec.listOf(Codec.LONG);
    }

    @Override
    public State create() {
        return new State();
    }

    @Override
    public List<Long> apply(State state, Request request) {
        if (isQuery(request)) {
            return List.copyOf(state.lists.getOrDefault(request.from, Set.of()));
        }
        boolean isLinked = request.verb.equals(Verb.LINK);
        state.set(request.from, request.to, isLinked);
        state.set(request.to, request.from, isLinked);
        return List.of();
    }

    @Override
    public boolean isQuery(Request request) {
        return request.verb == Verb.NEIGHBOURS;
    }

    @Override
    public boolean commute(Request first, Request second) {
        return first.from != second.from && first.from != second.to && first.to != second.from && first.to != second.to;
    }

    @Override
    public boolean mayGrow(Request request) {
        return request.verb == Verb.LINK;
    }

    @Override
    public long sizeBytes(State state) {
        return (long) VERTEX_BYTES * state.lists.size() + ARC_BYTES * state.arcs.sum();
    }

    @Override
    public Snapshot snapshot(State state) {
        long[] ends = state.lists.entrySet().stream()
                .flatMapToLong(list -> list.getValue().stream().flatMapToLong(to -> LongStream.of(list.getKey(), to))).toArray();
        return out -> {
            out.writeInt(ends.length / 2);
            for (long end : ends) {
                out.writeLong(end);
            }
        };
    }

    @Override
    public State restore(DataInput in) throws IOException {
        State state = new State();
        for (int left = in.readInt(); left > 0; left--) {
            state.set(in.readLong(), in.readLong(), true);
        }
        return state;
    }
}
