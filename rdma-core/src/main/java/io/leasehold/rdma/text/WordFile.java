package io.leasehold.rdma.text;

import io.leasehold.rdma.internal.shared.InternalApi;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Reads files of up to 1 MiB whose lines are words, such as settings, tokens and policies.
///
/// Blanks separate words, and double quotes keep them within one. A `#` at the start of a word begins a comment. No message of this class
/// quotes the file, which may hold secrets.
public final class WordFile {
    private static final int LIMIT_MEBIBYTES = 1;
    /// Concatenated files have byte order marks in the middle.
    private static final String BLANK = "\\s\\h\\uFEFF";
    private static final Pattern WORD = Pattern.compile("[" + BLANK + "]*+(?:(?:#.*)?\\z|((?:\"[^\"]*+\"|[^\"" + BLANK + "]++)++))",
            Pattern.DOTALL);
    private static final Pattern OTHER_COMMENT = Pattern.compile("[" + BLANK + "]*+(;|//)");
    private static final Pattern NOT_TEXT = Pattern.compile("[\\p{Cc}\\uFFFD]");
    /// Editors substitute curly quotes for straight ones, and a quoted name would then silently split into two names.
    private static final Pattern CURLY_QUOTE = Pattern.compile("[\\u201C-\\u201E]");

    private WordFile() {
    }

    /// The text of a small file, in the encoding that it reveals.
    ///
    /// @param expected what the file should hold, for the message if it cannot be read
    /// @throws UncheckedIOException if it cannot be read
    public static String text(Path file, String expected) {
        try {
            // A comment may be in any 8-bit encoding.
            return TextFile.read(file, LIMIT_MEBIBYTES).decodeLeniently();
        } catch (IOException e) {
            String cause = e instanceof NoSuchFileException ? "no such file" : e instanceof AccessDeniedException ? "permission denied"
                    : e.toString();
            throw new UncheckedIOException(file + " cannot be read (" + cause + "); it should hold " + expected, e);
        }
    }

    /// Passes the words of each line that has any to `parser`.
    ///
    /// @param expected as for [#text]
    /// @throws IllegalArgumentException with file and line, if a line is malformed or `parser` throws one
    public static void read(Path file, String expected, Consumer<List<String>> parser) {
        read(file, expected, _ -> false, (words, _) -> parser.accept(words.stream().map(Word::text)
                .collect(Collectors.toCollection(ArrayList::new))));
    }

    /// As [#read], for a parser that refuses ambiguous words. It also gets the number of the line, from 1. A line that begins with `;` or
    /// `//` is a comment too, so that a right which an operator comments out in this way is really withdrawn.
    public static void readWords(Path file, String expected, ObjIntConsumer<List<Word>> parser) {
        read(file, expected, line -> OTHER_COMMENT.matcher(line).lookingAt(), parser);
    }

    private static void read(Path file, String expected, Predicate<String> isComment, ObjIntConsumer<List<Word>> parser) {
        int number = 0;
        for (String line : text(file, expected).lines().toList()) {
            number++;
            try {
                List<Word> words = isComment.test(line) ? List.of() : split(line);
                if (!words.isEmpty()) {
                    parser.accept(words, number);
                }
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException(file + ", line " + number + ": " + e.getMessage(), e);
            }
        }
    }

    /// Splits one line, and drops its comment.
    ///
    /// @throws IllegalArgumentException if it is malformed
    /// @hidden
    @InternalApi
    @SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden.
    public static List<Word> split(String line) {
        List<Word> words = new ArrayList<>();
        for (Matcher next = WORD.matcher(line); next.lookingAt(); next.region(next.end(), line.length())) {
            String word = next.group(1);
            if (word == null) {
                return words;
            }
            if (NOT_TEXT.matcher(word).find()) {
                throw new IllegalArgumentException("the line has control characters or undecodable bytes; save the file as UTF-8");
            }
            if (CURLY_QUOTE.matcher(word).lookingAt()) {
                throw new IllegalArgumentException("a word begins with a curly quote; write a straight one");
            }
            words.add(new Word(words.size() + 1, line.substring(next.start(), next.start(1)), word));
        }
        throw new IllegalArgumentException("a double quote is not closed");
    }
}
