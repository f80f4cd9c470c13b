package io.leasehold.tools;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Preconditions;
import io.leasehold.tools.display.StoredText;
import io.leasehold.tools.display.Terminal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// Where the value of `put` or `push` comes from, as options. A file may hold the stored bytes, as `get --file` writes them, or what a
/// person would type. One that could be either is refused.
final class ValueInput {
    private static final int SAMPLE_BYTES = 64;
    /// ASCII, and the spaces, dashes and quotes of word processors.
    private static final Pattern TYPED = Pattern.compile("[ -~\t\r\n\u00A0\u2010-\u201F\u202F\u2212]+");
    private static final Pattern HEXADECIMAL = Pattern.compile("\\s*+0x\\p{XDigit}*+\\s*+");
    // These three match bytes. UTF-16 without a byte order mark shows by its zeros.
    private static final Pattern UTF_16_MARK = Pattern.compile("\\xFF\\xFE|\\xFE\\xFF");
    private static final Pattern WIDE_DIGITS = Pattern.compile("([-\\d\r\n]\\x00)+|(\\x00[-\\d\r\n])+");
    private static final Pattern MARKED_OR_WIDE = Pattern.compile("(?s)\\xEF\\xBB\\xBF.*|([^\\x00]\\x00){2,}|(\\x00[^\\x00]){2,}");

    @Option(names = "--file", paramLabel = "FILE", description = "takes the value from this file; - is the standard input")
    private @Nullable Path path;

    @Option(names = "--text", description = "the file holds the VALUE as you would type it; its last line break is dropped")
    private boolean isText;

    @Option(names = "--raw", description = "the file holds the stored bytes, as `get --file` writes them")
    private boolean isRaw;

    /// The notation of a new structure, whose codec by default takes whatever this source can hold.
    Notation notationOfNew(@Nullable String codec) {
        return Notation.ofNew(codec != null ? codec : path == null || isText ? "utf-8" : "bytes");
    }

    /// The bytes to store for the argument or the file.
    byte[] read(Client io, Notation notation, @Nullable String argument) throws IOException {
        Preconditions.checkArgument((argument == null) != (path == null), "give either a VALUE or --file");
        Preconditions.checkArgument(path == null ? !isText && !isRaw : !isText || !isRaw, "--file takes one of --text and --raw");
        byte[] value = argument != null ? notation.parse(argument) : interpret(notation, io.file(path).orElseThrow().read());
        // Text can grow on its way from UTF-16.
        return ValueFile.requireFits(value);
    }

    private byte[] interpret(Notation notation, byte[] file) {
        if (isText || (!isRaw && notation.hasFixedLength() && !notation.isValue(file))) {
            String text = textOf(file).orElseThrow(() -> new IllegalArgumentException("the file holds no value of the codec '"
                    + notation.codec() + "'; save text as UTF-8, or as UTF-16 with a byte order mark"));
            return notation.parse(notation.hasFixedLength() ? text.strip() : text.replaceFirst("\r?\n\\z", ""));
        }
        Preconditions.checkArgument(notation.isValue(file),
                "the file holds no value of the codec '%s'; --text reads UTF-16, and the codec 'bytes' takes any file", notation.codec());
        Preconditions.checkArgument(isRaw || !looksTyped(notation, file), "the file may hold text, or the stored bytes of the codec '%s';"
                + " add --text to read it as you would type it, or --raw to store it byte for byte", notation.codec());
        return file;
    }

    private static boolean looksTyped(Notation notation, byte[] file) {
        if (notation.isText()) {
            return MARKED_OR_WIDE.matcher(start(file)).matches();
        }
        if (notation.hasFixedLength()) {
            return textOf(file).filter(TYPED.asMatchPredicate()).isPresent() || WIDE_DIGITS.matcher(start(file)).matches();
        }
        return !notation.isBytes() && textOf(file).filter(text -> HEXADECIMAL.matcher(text).matches()
                || (StoredText.knows(notation.codec()) && Terminal.isProse(text))).isPresent();
    }

    private static String start(byte[] file) {
        return new String(file, 0, Math.min(file.length, SAMPLE_BYTES), ISO_8859_1);
    }

    private static Optional<String> textOf(byte[] file) {
        try {
            String text = (UTF_16_MARK.matcher(start(file)).lookingAt() ? UTF_16 : UTF_8).newDecoder().decode(ByteBuffer.wrap(file))
                    .toString();
            return text.contains("\0") ? Optional.empty() : Optional.of(text.substring(text.startsWith("\uFEFF") ? 1 : 0));
        } catch (CharacterCodingException _) {
            return Optional.empty();
        }
    }
}
