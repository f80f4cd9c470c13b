package io.leasehold.examples.kvs.protocol;

import io.leasehold.examples.kvs.protocol.CommandLine.Parsed;
import io.leasehold.examples.kvs.protocol.CommandLine.StoreHead;
import io.leasehold.examples.kvs.protocol.Request.Answered;
import io.leasehold.examples.kvs.protocol.Request.Get;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// Cuts what a client sends into requests, in memory that does not grow with what it sends: a buffer, the keys of one [Get], and the
/// data of one item. For one thread.
///
/// A retrieval may name any number of keys: it comes out in parts.
public final class RequestReader {
    /// The data of items up to here are no reason to ask for room.
    public static final int SMALL_BYTES = 1 << 14;
    /// Longer than any line that is no retrieval can be.
    private static final int LINE_BYTES_MAX = 2048;
    private static final int BUFFER_BYTES = 1 << 14;
    /// How the binary protocol begins.
    private static final byte BINARY_MAGIC = (byte) 0x80;
    private static final byte[] NOTHING = {};

    private enum Phase {
        /// At the beginning of a line.
        LINE,
        /// In a retrieval, behind its first words.
        KEYS,
        /// In the data of an item.
        DATA,
        /// In data that nobody wants.
        SKIP_DATA,
        /// In the rest of a line that nobody wants.
        SKIP_LINE
    }

    private final InputStream input;
    private final Room.Share room;
    private final int keysMax;
    private final byte[] buffer = new byte[BUFFER_BYTES];
    private int start;
    private int end;

    private Phase phase = Phase.LINE;
    private @Nullable Request ready;
    /// Of the retrieval that is being read.
    private List<String> keys = new ArrayList<>();
    private boolean versions;
    private OptionalLong touch = OptionalLong.empty();
    /// Whether it may end where it is.
    private boolean isComplete;
    /// Of the item that is being read.
    private @Nullable StoreHead head;
    private byte[] data = NOTHING;
    private int dataRead;
    /// How many bytes nobody wants, and what is then to be done.
    private long skipBytes;
    private @Nullable Request afterSkip;

    /// Reads from `input`, and takes from `room` what large items need.
    ///
    /// @param keysMax most keys of one [Get]
    public RequestReader(InputStream input, Room.Share room, int keysMax) {
        this.input = input;
        this.room = room;
        this.keysMax = keysMax;
    }

    /// The next request, or `null` if all of it has not come yet, or if it is so large that it has to be read with no other pending
    /// and `alone` is not set.
    public @Nullable Request poll(boolean alone) throws InterruptedException {
        while (ready == null && advance(alone)) {
            // Each step comes nearer.
        }
        Request request = ready;
        ready = null;
        return request;
    }

    /// Whether a request has begun and not ended.
    public boolean isAmidRequest() {
        return phase != Phase.LINE || start < end;
    }

    /// Waits for more bytes.
    ///
    /// @return whether there are any; `false` if the client has closed the connection
    public boolean fill() throws IOException {
        if (phase == Phase.DATA && start == end && dataRead < data.length) {
            int read = input.read(data, dataRead, data.length - dataRead);
            dataRead += Math.max(read, 0);
            return read > 0;
        }
        System.arraycopy(buffer, start, buffer, 0, end - start);
        end -= start;
        start = 0;
        int read = input.read(buffer, end, buffer.length - end);
        end += Math.max(read, 0);
        return read > 0;
    }

    /// Makes a step, if there are bytes enough for one.
    private boolean advance(boolean alone) throws InterruptedException {
        return switch (phase) {
            case LINE -> readLine(alone);
            case KEYS -> readKey();
            case DATA -> readData();
            case SKIP_DATA -> skipData();
            case SKIP_LINE -> skipLine();
        };
    }

    private boolean readLine(boolean alone) throws InterruptedException {
        skipSpaces();
        if (start == end) {
            return false;
        }
        if (buffer[start] == BINARY_MAGIC) {
            return end(Answers.BINARY);
        }
        int space = find((byte) ' ', start);
        int newline = find((byte) '\n', start);
        if (space >= 0 && (newline < 0 || space < newline) && beginRetrieval(text(start, space), space + 1)) {
            return phase != Phase.LINE || ready != null;
        }
        if (newline < 0) {
            return end - start > LINE_BYTES_MAX && end(Answers.LONG_LINE);
        }
        String line = text(start, withoutReturn(newline));
        if (line.equals("get") || line.equals("gets") || line.equals("gat") || line.equals("gats")) {
            start = newline + 1;
            ready = new Answered(Answers.ERROR);
            return true;
        }
        Parsed parsed = CommandLine.parse(line);
        StoreHead store = parsed.head();
        if (store != null && store.bytes() > SMALL_BYTES && !alone) {
            return false;
        }
        start = newline + 1;
        if (store != null) {
            beginData(store);
        } else if (parsed.skipBytes() > 0) {
            skip(parsed.skipBytes(), parsed.request());
        } else {
            ready = parsed.request();
        }
        return true;
    }

    /// Begins a retrieval if `command` is one.
    ///
    /// @param next where the word behind the command may begin
    private boolean beginRetrieval(String command, int next) {
        boolean touches = command.equals("gat") || command.equals("gats");
        if (!touches && !command.equals("get") && !command.equals("gets")) {
            return false;
        }
        int rest = next;
        touch = OptionalLong.empty();
        if (touches) {
            while (rest < end && buffer[rest] == ' ') {
                rest++;
            }
            while (rest < end && buffer[rest] != ' ' && buffer[rest] != '\n') {
                rest++;
            }
            if (rest == end && end - start <= LINE_BYTES_MAX) {
                return true;
            }
            String word = text(next, rest).strip();
            touch = CommandLine.signed(word, Long.MIN_VALUE, Long.MAX_VALUE);
            if (touch.isEmpty()) {
                ready = new Answered(word.isEmpty() ? Answers.ERROR : Answers.BAD_EXPIRY);
                phase = Phase.SKIP_LINE;
                return true;
            }
        }
        versions = command.endsWith("s");
        keys = new ArrayList<>();
        // Without keys a get is an error; a gat is none.
        isComplete = touches;
        start = rest;
        phase = Phase.KEYS;
        return true;
    }

    private boolean readKey() {
        skipSpaces();
        int wordEnd = start;
        while (wordEnd < end && buffer[wordEnd] != ' ' && buffer[wordEnd] != '\n') {
            wordEnd++;
        }
        if (wordEnd - start > CommandLine.KEY_BYTES_MAX + 1 || wordEnd < end && lengthOfKey(wordEnd) > CommandLine.KEY_BYTES_MAX) {
            ready = new Answered(Answers.BAD_LINE);
            phase = Phase.SKIP_LINE;
            return true;
        }
        if (wordEnd == end) {
            return false;
        }
        boolean isLast = buffer[wordEnd] == '\n';
        int length = lengthOfKey(wordEnd);
        if (length > 0) {
            keys.add(text(start, start + length));
            isComplete = true;
        }
        start = wordEnd + 1;
        if (isLast) {
            ready = isComplete ? new Get(List.copyOf(keys), versions, touch, true) : new Answered(Answers.ERROR);
            phase = Phase.LINE;
        } else if (keys.size() == keysMax) {
            ready = new Get(List.copyOf(keys), versions, touch, false);
            keys.clear();
        }
        return true;
    }

    private int lengthOfKey(int wordEnd) {
        return (buffer[wordEnd] == '\n' ? withoutReturn(wordEnd) : wordEnd) - start;
    }

    private void beginData(StoreHead store) throws InterruptedException {
        if (store.bytes() > SMALL_BYTES && !room.take(store.bytes())) {
            skip(store.bytes() + 2L, new Answered(Answers.NO_ROOM, store.noreply(), false));
            return;
        }
        head = store;
        data = new byte[store.bytes()];
        dataRead = 0;
        phase = Phase.DATA;
    }

    private boolean readData() {
        int count = Math.min(end - start, data.length - dataRead);
        System.arraycopy(buffer, start, data, dataRead, count);
        start += count;
        dataRead += count;
        if (dataRead < data.length || end - start < 2) {
            return false;
        }
        StoreHead store = Objects.requireNonNull(head);
        if (buffer[start] == '\r' && buffer[start + 1] == '\n') {
            ready = store.with(data);
            start += 2;
            phase = Phase.LINE;
        } else {
            ready = new Answered(Answers.BAD_DATA, store.noreply(), false);
            phase = Phase.SKIP_LINE;
        }
        head = null;
        data = NOTHING;
        return true;
    }

    private void skip(long bytes, @Nullable Request then) {
        skipBytes = bytes;
        afterSkip = then;
        phase = Phase.SKIP_DATA;
    }

    private boolean skipData() {
        int count = (int) Math.min(end - start, skipBytes);
        start += count;
        skipBytes -= count;
        if (skipBytes == 0) {
            ready = afterSkip;
            phase = Phase.LINE;
        }
        return skipBytes == 0;
    }

    private boolean skipLine() {
        int newline = find((byte) '\n', start);
        start = newline < 0 ? end : newline + 1;
        if (newline >= 0) {
            phase = Phase.LINE;
        }
        return newline >= 0;
    }

    private boolean end(String answer) {
        ready = new Answered(answer, false, true);
        start = end;
        return true;
    }

    private void skipSpaces() {
        while (start < end && buffer[start] == ' ') {
            start++;
        }
    }

    private int find(byte wanted, int from) {
        for (int i = from; i < end; i++) {
            if (buffer[i] == wanted) {
                return i;
            }
        }
        return -1;
    }

    private int withoutReturn(int newline) {
        return newline > start && buffer[newline - 1] == '\r' ? newline - 1 : newline;
    }

    private String text(int from, int to) {
        return new String(buffer, from, to - from, StandardCharsets.ISO_8859_1);
    }
}
