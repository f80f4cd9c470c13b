package io.leasehold.examples.kvs;

import io.leasehold.examples.kvs.Statistics.Counter;
import io.leasehold.examples.kvs.protocol.Answers;
import io.leasehold.examples.kvs.protocol.Item;
import io.leasehold.examples.kvs.protocol.Request;
import io.leasehold.examples.kvs.protocol.Request.Get;
import io.leasehold.examples.kvs.protocol.Request.Mode;
import io.leasehold.examples.kvs.protocol.Request.Store;
import io.leasehold.examples.kvs.protocol.RequestReader;
import io.leasehold.examples.kvs.protocol.Room;
import io.leasehold.lease.LeaseException;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// One client: reads its requests, carries them out in their order, and answers, on a thread of its own.
///
/// Of requests that have come together, retrievals that follow one another are carried out together, and so are `set` commands for
/// different keys with one expiry.
final class Connection implements Runnable {
    private static final int OUTPUT_BYTES = 1 << 14;
    private static final int FAILURE_CHARS_MAX = 500;
    private static final byte[] LINE_END = {'\r', '\n'};

    private final KvsServer server;
    private final Socket socket;
    private final ItemStore items;
    private final Statistics statistics;
    private final Room.Share room;
    private final OutputStream output;
    private final int keysMax;
    private final RequestReader reader;

    /// Retrievals, or sets, that are to be carried out together; one of the lists is empty.
    private final List<Get> gets = new ArrayList<>();
    private final List<Store> sets = new ArrayList<>();
    private final Set<String> keysOfSets = new HashSet<>();
    private int keysOfGets;
    /// Whether a part of the retrieval that is being answered has failed, and the other parts are not wanted any more.
    private boolean isRetrievalOver;
    private boolean isAmidRequest;
    /// When the server is to close the connection, unless it gets on.
    private volatile long deadlineNanos;
    private volatile boolean isIdle;

    Connection(KvsServer server, Socket socket) throws IOException {
        this.server = server;
        this.socket = socket;
        items = server.items();
        statistics = server.statistics();
        room = server.room().share();
        output = new BufferedOutputStream(socket.getOutputStream(), OUTPUT_BYTES);
        keysMax = server.keysAtOnce();
        reader = new RequestReader(socket.getInputStream(), room, keysMax);
        allow(server.limits().idle().toNanos());
    }

    /// Serves the client until one of the two closes the connection.
    @Override
    public void run() {
        try (socket; room) {
            while (carryOutWhatCame() && await()) {
                // Once for each time that something came.
            }
            output.flush();
        } catch (IOException e) {
            // The client is gone, or the server closed the connection: nobody is there to be told.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            server.ended(this);
        }
    }

    /// Closes the connection, from any thread.
    void close() {
        try {
            socket.close();
        } catch (IOException e) {
            // It is closed.
        }
    }

    /// Closes the connection if it has not got on in time.
    void closeIfOverdue(long nowNanos) {
        if (nowNanos - deadlineNanos > 0) {
            if (isIdle) {
                statistics.count(Counter.IDLE_KICKS);
            }
            close();
        }
    }

    private void allow(long nanos) {
        deadlineNanos = server.nanoTime() + nanos;
    }

    /// Waits for more bytes: long for the first ones of a request, not so long for the others, however many come at a time.
    private boolean await() throws IOException {
        output.flush();
        if (!reader.isAmidRequest()) {
            isIdle = true;
            allow(server.limits().idle().toNanos());
        } else if (!isAmidRequest) {
            isAmidRequest = true;
            allow(server.limits().request().toNanos());
        }
        boolean more = reader.fill();
        isIdle = false;
        return more;
    }

    /// @return whether the connection goes on
    private boolean carryOutWhatCame() throws IOException, InterruptedException {
        while (true) {
            Request request = reader.poll(gets.isEmpty() && sets.isEmpty());
            if (request == null) {
                if (gets.isEmpty() && sets.isEmpty()) {
                    return true;
                }
                carryOutPending();
                continue;
            }
            isAmidRequest = false;
            allow(server.limits().request().toNanos());
            if (!carryOut(request)) {
                return false;
            }
        }
    }

    private boolean carryOut(Request request) throws IOException, InterruptedException {
        if (request instanceof Get get && get.touch().isEmpty()) {
            if (!sets.isEmpty() || keysOfGets + get.keys().size() > keysMax) {
                carryOutPending();
            }
            gets.add(get);
            keysOfGets += get.keys().size();
            return true;
        }
        if (request instanceof Store set && set.mode() == Mode.SET && set.data().length <= RequestReader.SMALL_BYTES) {
            if (!gets.isEmpty() || !sets.isEmpty() && (sets.getFirst().expiry() != set.expiry()
                    || sets.size() == KvsServer.TOGETHER_MAX || keysOfSets.contains(set.key()))) {
                carryOutPending();
            }
            sets.add(set);
            keysOfSets.add(set.key());
            return true;
        }
        carryOutPending();
        boolean goesOn = carryOutAlone(request);
        room.close();
        return goesOn;
    }

    private void carryOutPending() throws IOException, InterruptedException {
        if (!sets.isEmpty()) {
            String answer = answerOf(sets.size() == 1, () -> {
                items.setAll(sets);
                return Answers.STORED;
            });
            for (Store set : sets) {
                answer(answer, set.noreply());
            }
            sets.clear();
            keysOfSets.clear();
        }
        if (!gets.isEmpty()) {
            retrieve();
            gets.clear();
            keysOfGets = 0;
        }
    }

    private boolean carryOutAlone(Request request) throws IOException, InterruptedException {
        switch (request) {
            case Get get -> touchAll(get);
            case Store store -> answer(answerOf(true, () -> items.store(store)), store.noreply());
            case Request.Delete delete -> answer(answerOf(true, () -> items.delete(delete.key())), delete.noreply());
            case Request.Count count -> answer(answerOf(true, () -> items.count(count)), count.noreply());
            case Request.Touch touch -> answer(answerOf(true, () -> items.touch(touch.key(), touch.expiry())), touch.noreply());
            case Request.FlushAll flush -> answer(answerOf(false, () -> {
                server.flush(flush.seconds());
                return Answers.OK;
            }), flush.noreply());
            case Request.Stats stats -> answerStats(stats.what());
            case Request.TooLarge large -> {
                String answer = answerOf(true, () -> {
                    if (large.replaces()) {
                        items.delete(large.key());
                    }
                    return Answers.TOO_LARGE;
                });
                answer(answer, large.noreply());
            }
            case Request.Answered answered -> {
                answer(answered.line(), answered.noreply());
                return !answered.isLast();
            }
            case Request.Quit _ -> {
                return false;
            }
        }
        return true;
    }

    /// Carries out all retrievals that are pending.
    private void retrieve() throws IOException, InterruptedException {
        Set<String> keys = new LinkedHashSet<>();
        gets.forEach(get -> keys.addAll(get.keys()));
        Map<String, Item> found = new HashMap<>();
        String failure = null;
        if (!keys.isEmpty()) {
            // Nobody knows how large they are before they are here.
            if (room.take((long) keys.size() * Item.DATA_BYTES_MAX)) {
                failure = failureOf(() -> found.putAll(items.getAll(keys)));
                room.shrink(found.values().stream().mapToLong(item -> item.data().length).sum());
            } else {
                failure = Answers.NO_ROOM_TO_READ;
            }
        }
        for (Get get : gets) {
            answer(get, found, failure);
        }
        room.close();
    }

    /// Carries out a part of `gat` or `gats`, key by key.
    private void touchAll(Get get) throws IOException, InterruptedException {
        for (String key : get.keys()) {
            Map<String, Item> found = new HashMap<>();
            String failure = room.take(Item.DATA_BYTES_MAX) ? failureOf(() -> {
                Item item = items.touched(key, get.touch().getAsLong());
                if (item != null) {
                    found.put(key, item);
                }
            }) : Answers.NO_ROOM_TO_READ;
            answer(new Get(List.of(key), get.versions(), get.touch(), false), found, failure);
            room.close();
        }
        answer(new Get(List.of(), get.versions(), get.touch(), get.isLast()), Map.of(), null);
    }

    /// Answers a retrieval or a part of one. A failure ends the answer to all of it.
    private void answer(Get get, Map<String, Item> found, @Nullable String failure) throws IOException {
        if (!isRetrievalOver && failure != null) {
            line(failure);
            isRetrievalOver = true;
        } else if (!isRetrievalOver) {
            for (String key : get.keys()) {
                Item item = found.get(key);
                statistics.count(Counter.CMD_GET);
                statistics.count(item == null ? Counter.GET_MISSES : Counter.GET_HITS);
                if (item != null) {
                    String version = get.versions() ? " " + item.version() : "";
                    line("VALUE " + key + " " + Integer.toUnsignedString(item.flags()) + " " + item.data().length + version);
                    output.write(item.data());
                    output.write(LINE_END);
                }
            }
            if (get.isLast()) {
                line(Answers.END);
            }
        }
        isRetrievalOver &= !get.isLast();
    }

    private void answerStats(String what) throws IOException {
        switch (what) {
            case "" -> {
                Map<String, String> values = new LinkedHashMap<>();
                String failure = failureOf(() -> values.putAll(server.values()));
                for (Map.Entry<String, String> value : values.entrySet()) {
                    line("STAT " + value.getKey() + " " + value.getValue());
                }
                line(failure == null ? Answers.END : failure);
            }
            case "reset" -> {
                statistics.reset();
                line(Answers.RESET);
            }
            case "settings" -> {
                line("STAT maxconns " + server.limits().connections());
                line("STAT idle_timeout " + server.limits().idle().toSeconds());
                line("STAT item_size_max " + (1 << 20));
                line(Answers.END);
            }
            // There are no slabs here.
            case "items", "slabs" -> line(Answers.END);
            default -> line(Answers.ERROR);
        }
    }

    private void answer(String line, boolean noreply) throws IOException {
        if (!noreply) {
            line(line);
        }
    }

    private void line(String text) throws IOException {
        output.write(text.getBytes(StandardCharsets.ISO_8859_1));
        output.write(LINE_END);
    }

    private interface Operation {
        String run();
    }

    /// @param single whether one item is concerned, so that a failure that changed nothing changed nothing at all
    private static String answerOf(boolean single, Operation operation) {
        try {
            return operation.run();
        } catch (RuntimeException e) {
            String effect = !(e instanceof LeaseException lease) ? ""
                    : single && lease.effect() == LeaseException.Effect.NONE ? "; nothing was changed" : "; it may have taken effect";
            return answerTo(e) + effect;
        }
    }

    private static @Nullable String failureOf(Runnable reading) {
        try {
            reading.run();
            return null;
        } catch (RuntimeException e) {
            return answerTo(e);
        }
    }

    /// The line that tells the client what happened.
    private static String answerTo(RuntimeException failure) {
        String what = String.valueOf(failure.getMessage()).replaceAll("\\p{Cntrl}+", " ");
        String retry = failure instanceof LeaseException lease && lease.isRetryable() ? "; trying again can help" : "";
        return "SERVER_ERROR " + failure.getClass().getSimpleName() + ": " + what.substring(0, Math.min(what.length(), FAILURE_CHARS_MAX))
                + retry;
    }
}
