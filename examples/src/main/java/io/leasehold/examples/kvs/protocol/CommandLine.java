package io.leasehold.examples.kvs.protocol;

import io.leasehold.examples.kvs.protocol.Request.Answered;
import io.leasehold.examples.kvs.protocol.Request.Mode;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// A line that begins a command, other than the retrieval of keys, in its words.
public final class CommandLine {
    public static final int KEY_BYTES_MAX = 250;
    private static final long UNSIGNED_INT_MAX = 0xffff_ffffL;
    private static final String NOREPLY = "noreply";
    /// As memcached's, whose dialect this is, so that clients which look at it see one that has all of the commands.
    public static final String VERSION = "1.6.0-leasehold";

    private final List<String> words;

    private CommandLine(List<String> words) {
        this.words = words;
    }

    /// The head of a command that stores an item: its data follow.
    ///
    /// @param bytes the length of the data
    record StoreHead(Mode mode, String key, int flags, long expiry, int bytes, long version, boolean noreply) {
        /// The command with its data.
        Request.Store with(byte[] data) {
            return new Request.Store(mode, key, flags, expiry, data, version, noreply);
        }
    }

    /// What a line says: a request, or the head of one that stores.
    ///
    /// @param skipBytes for a refused one, how many bytes of data follow it
    record Parsed(@Nullable Request request, @Nullable StoreHead head, long skipBytes) {
        private static Parsed of(Request request) {
            return new Parsed(request, null, 0);
        }

        private static Parsed refused(String line) {
            return of(new Answered(line));
        }
    }

    /// Reads a line without its end.
    static Parsed parse(String line) {
        List<String> words = Arrays.stream(line.split(" ")).filter(word -> !word.isEmpty()).toList();
        return words.isEmpty() ? Parsed.refused(Answers.ERROR) : new CommandLine(words).parse();
    }

    private Parsed parse() {
        return switch (words.getFirst()) {
            case "set" -> store(Mode.SET);
            case "add" -> store(Mode.ADD);
            case "replace" -> store(Mode.REPLACE);
            case "append" -> store(Mode.APPEND);
            case "prepend" -> store(Mode.PREPEND);
            case "cas" -> store(Mode.CAS);
            case "delete" -> delete();
            case "incr" -> count(true);
            case "decr" -> count(false);
            case "touch" -> touch();
            case "flush_all" -> flushAll();
            case "version" -> Parsed.refused("VERSION " + VERSION);
            case "verbosity" -> Parsed.of(new Answered(verbosity(), isNoreply(), false));
            case "stats" -> Parsed.of(new Request.Stats(words.size() < 2 ? "" : words.get(1)));
            case "quit" -> Parsed.of(new Request.Quit());
            default -> Parsed.refused(Answers.ERROR);
        };
    }

    private Parsed store(Mode mode) {
        int most = mode == Mode.CAS ? 6 : 5;
        if (words.size() < most || words.size() > most + 1) {
            return Parsed.refused(Answers.ERROR);
        }
        boolean noreply = isNoreply();
        OptionalLong flags = number(2, 0, UNSIGNED_INT_MAX);
        OptionalLong expiry = number(3, Long.MIN_VALUE, Long.MAX_VALUE);
        OptionalLong bytes = number(4, 0, Integer.MAX_VALUE - 2);
        OptionalLong version = mode == Mode.CAS ? unsigned(words.get(5)) : OptionalLong.of(0);
        if (isKeyTooLong() || flags.isEmpty() || expiry.isEmpty() || bytes.isEmpty() || version.isEmpty()) {
            // The data come all the same; whoever took them for commands would be at the mercy of who chose them.
            return new Parsed(new Answered(Answers.BAD_LINE, noreply, false), null, bytes.orElse(-2) + 2);
        }
        String key = words.get(1);
        if (bytes.getAsLong() > Item.DATA_BYTES_MAX) {
            return new Parsed(new Request.TooLarge(key, mode == Mode.SET, noreply), null, bytes.getAsLong() + 2);
        }
        return new Parsed(null, new StoreHead(mode, key, (int) flags.getAsLong(), expiry.getAsLong(), (int) bytes.getAsLong(),
                version.getAsLong(), noreply), 0);
    }

    private Parsed delete() {
        if (words.size() < 2 || words.size() > 4) {
            return Parsed.refused(Answers.ERROR);
        }
        // A key may be called so, too.
        boolean noreply = words.size() > 2 && isNoreply();
        // Once there was a time to hold the key back; only zero is left of it.
        if (words.size() > 2 && !words.get(2).equals("0") && !(words.size() == 3 && noreply)) {
            return Parsed.of(new Answered(Answers.BAD_DELETE, noreply, false));
        }
        return isKeyTooLong() ? badLine() : Parsed.of(new Request.Delete(words.get(1), noreply));
    }

    private Parsed count(boolean up) {
        if (words.size() < 3 || words.size() > 4) {
            return Parsed.refused(Answers.ERROR);
        }
        if (isKeyTooLong()) {
            return badLine();
        }
        OptionalLong delta = unsigned(words.get(2));
        return Parsed.of(delta.isEmpty() ? new Answered(Answers.BAD_DELTA, isNoreply(), false)
                : new Request.Count(words.get(1), up, delta.getAsLong(), isNoreply()));
    }

    private Parsed touch() {
        if (words.size() < 3 || words.size() > 4) {
            return Parsed.refused(Answers.ERROR);
        }
        if (isKeyTooLong()) {
            return badLine();
        }
        OptionalLong expiry = number(2, Long.MIN_VALUE, Long.MAX_VALUE);
        return Parsed.of(expiry.isEmpty() ? new Answered(Answers.BAD_EXPIRY, isNoreply(), false)
                : new Request.Touch(words.get(1), expiry.getAsLong(), isNoreply()));
    }

    private Parsed flushAll() {
        if (words.size() > 3) {
            return Parsed.refused(Answers.ERROR);
        }
        if (words.size() == 1 || words.size() == 2 && isNoreply()) {
            return Parsed.of(new Request.FlushAll(0, isNoreply()));
        }
        OptionalLong delay = number(1, Long.MIN_VALUE, Long.MAX_VALUE);
        return Parsed.of(delay.isEmpty() ? new Answered(Answers.BAD_EXPIRY, isNoreply(), false)
                : new Request.FlushAll(delay.getAsLong(), isNoreply()));
    }

    /// The server has nothing more to say, however much is wanted.
    private String verbosity() {
        if (words.size() < 2 || words.size() > 3) {
            return Answers.ERROR;
        }
        return isNoreply() || unsigned(words.get(1)).isPresent() ? Answers.OK : Answers.BAD_LINE;
    }

    private Parsed badLine() {
        return Parsed.of(new Answered(Answers.BAD_LINE, isNoreply(), false));
    }

    private boolean isKeyTooLong() {
        return words.get(1).length() > KEY_BYTES_MAX;
    }

    private boolean isNoreply() {
        return words.getLast().equals(NOREPLY);
    }

    private OptionalLong number(int word, long least, long most) {
        return signed(words.get(word), least, most);
    }

    /// A decimal number from `least` to `most`; empty if the word is none.
    static OptionalLong signed(String word, long least, long most) {
        try {
            long number = Long.parseLong(word);
            return number >= least && number <= most ? OptionalLong.of(number) : OptionalLong.empty();
        } catch (NumberFormatException e) {
            return OptionalLong.empty();
        }
    }

    /// An unsigned decimal number of 64 bits; empty if the word is none.
    public static OptionalLong unsigned(String word) {
        if (word.isEmpty() || !Character.isDigit(word.charAt(0))) {
            return OptionalLong.empty();
        }
        try {
            return OptionalLong.of(Long.parseUnsignedLong(word));
        } catch (NumberFormatException e) {
            return OptionalLong.empty();
        }
    }
}
