package io.leasehold.examples.s3.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.xml.XmlEscapers;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Locale;

/// Writes a document of S3. Names of elements are the caller's constants, and all values are escaped. Not thread-safe.
public final class XmlWriter {
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    private final StringBuilder out = new StringBuilder("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n");
    private final Deque<String> open = new ArrayDeque<>();

    private XmlWriter(String root, String attributes) {
        out.append('<').append(root).append(attributes).append('>');
        open.push(root);
    }

    /// Begins a document in S3's namespace.
    public static XmlWriter of(String root) {
        return new XmlWriter(root, " xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\"");
    }

    static XmlWriter withoutNamespace(String root) {
        return new XmlWriter(root, "");
    }

    /// Opens an element.
    public XmlWriter begin(String name) {
        out.append('<').append(name).append('>');
        open.push(name);
        return this;
    }

    /// Closes the innermost element.
    public XmlWriter end() {
        out.append("</").append(open.pop()).append('>');
        return this;
    }

    /// Adds an element with text. U+FFFD replaces the characters that XML 1.0 cannot carry.
    public XmlWriter text(String name, Object value) {
        begin(name).out.append(escape(value.toString()));
        return end();
    }

    /// Adds a key of a listing, which must not change. As in S3, a character that XML 1.0 cannot carry becomes a reference that strict
    /// parsers refuse, and their clients then ask again with `encoding-type=url`.
    public XmlWriter key(String name, String key, boolean urlEncoded) {
        if (urlEncoded) {
            return text(name, UriText.encodePath(key));
        }
        begin(name);
        key.chars().forEach(c -> out.append(c < ' ' || c >= 0xFFFE ? "&#x" + Integer.toHexString(c) + ";" : escape(Character.toString(c))));
        return end();
    }

    /// Adds an element with a time.
    public XmlWriter time(String name, long epochMillis) {
        return text(name, TIME.format(Instant.ofEpochMilli(epochMillis)));
    }

    /// Adds an entity tag in its quotes.
    public XmlWriter etag(String etag) {
        return text("ETag", Conditions.quote(etag));
    }

    /// Adds the store's only user.
    public XmlWriter owner(String name) {
        return begin(name).text("ID", "leasehold").text("DisplayName", "leasehold").end();
    }

    byte[] finish() {
        while (!open.isEmpty()) {
            end();
        }
        return out.toString().getBytes(UTF_8);
    }

    /// The escaper for attributes also protects line ends, which a parser would otherwise normalise.
    private static String escape(String text) {
        return XmlEscapers.xmlAttributeEscaper().escape(text);
    }
}
