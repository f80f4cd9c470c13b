package io.leasehold.examples.s3.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.escape.Escaper;
import com.google.common.net.PercentEscaper;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.HexFormat;

/// Percent-encoding as Signature V4 defines it.
public final class UriText {
    private static final Escaper COMPONENT = new PercentEscaper("-_.~", false);
    private static final Escaper PATH = new PercentEscaper("-_.~/", false);

    private UriText() {
    }

    /// Encodes all but the unreserved characters.
    public static String encode(String text) {
        return COMPONENT.escape(text);
    }

    /// Encodes all but the unreserved characters and `/`.
    public static String encodePath(String text) {
        return PATH.escape(text);
    }

    /// Decodes `raw`, which has one character for each byte. Unlike `URLDecoder`, it keeps `+` and refuses bytes that are not UTF-8,
    /// which would otherwise give two keys the same name.
    public static String decode(String raw) {
        ByteBuffer bytes = ByteBuffer.allocate(raw.length());
        int at = 0;
        while (at < raw.length()) {
            char next = raw.charAt(at++);
            if (next != '%') {
                bytes.put((byte) next);
            } else if (at + 2 <= raw.length() && HexFormat.isHexDigit(raw.charAt(at)) && HexFormat.isHexDigit(raw.charAt(at + 1))) {
                bytes.put((byte) HexFormat.fromHexDigits(raw, at, at + 2));
                at += 2;
            } else {
                throw ErrorCode.INVALID_URI.because("Two hexadecimal digits must follow each % in a URI.");
            }
        }
        try {
            return UTF_8.newDecoder().decode(bytes.flip()).toString();
        } catch (CharacterCodingException _) {
            throw ErrorCode.INVALID_URI.because("The URI does not encode UTF-8 text.");
        }
    }
}
