package io.leasehold.structures.internal.value;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.MultimapBuilder;
import com.google.common.collect.Streams;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;

/// Keeps the properties that another release has stored in a JSON value, when this release replaces that value. Not thread-safe.
///
/// A property is unknown if it does not survive decoding and encoding, and if the mapper ignores whatever value it has. The first test
/// spares what the application has removed from a map or a tree. The second spares aliases, and defaults that the mapper leaves out.
public final class UnknownProperties {
    /// It has none of the application's settings, which could wrap or retype a tree.
    private static final ObjectMapper TREES = new ObjectMapper();
    /// A known property either refuses this value, or shows it when it is encoded.
    private static final RawValue PROBE = new RawValue("[{\"probe\":[1]},\"probe\"]");

    private final ListMultimap<String, Dropped> byName = MultimapBuilder.linkedHashKeys().arrayListValues().build();

    /// A stored value, and the object of the next tree that lacks it.
    private record Dropped(JsonNode value, ObjectNode parent) {
    }

    private UnknownProperties() {
    }

    /// Does what [KeepingCodec#keepUnknown] does, but returns `next` instead of throwing, since released programs expect the write.
    ///
    /// @param recode decodes a value and encodes it again
    public static byte[] keep(byte[] stored, byte[] next, UnaryOperator<byte[]> recode) {
        try {
            byte[] known = recode.apply(stored);
            if (Arrays.equals(known, stored)) {
                return next;
            }
            JsonNode tree = parse(next);
            UnknownProperties properties = new UnknownProperties();
            properties.collect(parse(stored), parse(known), tree);
            return properties.byName.isEmpty() ? next : properties.addTo(tree, next, recode);
        } catch (IOException | RuntimeException _) {
            return next;
        }
    }

    private byte[] addTo(JsonNode tree, byte[] next, UnaryOperator<byte[]> recode) throws IOException {
        byte[] meant = recode.apply(next);
        List<String> unknown = new ArrayList<>();
        for (String name : byName.keySet()) {
            byName.get(name).forEach(dropped -> dropped.parent.putRawValue(name, PROBE));
            if (means(TREES.writeValueAsBytes(tree), meant, recode)) {
                unknown.add(name);
            }
            byName.get(name).forEach(dropped -> dropped.parent.remove(name));
        }
        unknown.forEach(name -> byName.get(name).forEach(dropped -> dropped.parent.set(name, dropped.value)));
        byte[] merged = TREES.writeValueAsBytes(tree);
        return !unknown.isEmpty() && means(merged, meant, recode) ? merged : next;
    }

    private static boolean means(byte[] json, byte[] meant, UnaryOperator<byte[]> recode) {
        try {
            return Arrays.equals(recode.apply(json), meant);
        } catch (RuntimeException _) {
            // The application's deserializer may throw anything at the probe.
            return false;
        }
    }

    private void collect(JsonNode stored, JsonNode known, JsonNode next) {
        if (stored.isObject() && known.isObject() && next instanceof ObjectNode parent) {
            stored.fieldNames().forEachRemaining(name -> {
                if (known.has(name) && next.has(name)) {
                    collect(stored.get(name), known.get(name), next.get(name));
                } else if (!known.has(name) && !next.has(name)) {
                    byName.put(name, new Dropped(stored.get(name), parent));
                }
            });
        } else if (stored.isArray() && known.isArray() && next.isArray() && stored.size() == known.size() && !stored.equals(known)) {
            collectOfElements(stored, known, next);
        }
    }

    /// Elements are matched by the properties that this release knows. No rule tells a changed element from a different one, nor which of
    /// several equal ones was removed, and a guess could attach a property to the wrong element.
    private void collectOfElements(JsonNode stored, JsonNode known, JsonNode next) {
        ListMultimap<JsonNode, JsonNode> before = MultimapBuilder.hashKeys().arrayListValues().build();
        for (int i = 0; i < stored.size(); i++) {
            JsonNode element = stored.get(i);
            if (agree(element, known.get(i))) {
                before.put(known.get(i), element);
            } else if (element.isContainerNode()) {
                // A set has an order of its own.
                Streams.stream(known).filter(one -> agree(element, one)).findFirst().ifPresent(one -> before.put(one, element));
            }
        }
        ListMultimap<JsonNode, JsonNode> after = MultimapBuilder.hashKeys().arrayListValues().build();
        next.forEach(element -> after.put(element, element));
        for (JsonNode identity : before.keySet()) {
            List<JsonNode> old = before.get(identity);
            List<JsonNode> alike = after.get(identity);
            for (int i = 0; i < old.size() && old.size() <= alike.size(); i++) {
                collect(old.get(i), identity, alike.get(i));
            }
        }
    }

    /// Whether `known` can be what this release has made of `stored`.
    private static boolean agree(JsonNode stored, JsonNode known) {
        if (stored.isObject() && known.isObject()) {
            return Streams.stream(known.fieldNames()).allMatch(name -> !stored.has(name) || agree(stored.get(name), known.get(name)));
        }
        if (stored.isArray() && known.isArray()) {
            return stored.size() == known.size() && (stored.equals(known)
                    || Streams.stream(stored).allMatch(element -> Streams.stream(known).anyMatch(one -> agree(element, one))));
        }
        return stored.equals(known);
    }

    private static JsonNode parse(byte[] json) throws IOException {
        try (JsonParser parser = TREES.createParser(json)) {
            return read(parser, parser.nextToken());
        }
    }

    /// Numbers keep their text, since no type of number holds both all digits and the sign of a zero.
    private static JsonNode read(JsonParser parser, JsonToken first) throws IOException {
        if (first == JsonToken.START_OBJECT) {
            ObjectNode object = TREES.createObjectNode();
            for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
                object.set(name, read(parser, parser.nextToken()));
            }
            return object;
        }
        if (first == JsonToken.START_ARRAY) {
            ArrayNode array = TREES.createArrayNode();
            for (JsonToken token = parser.nextToken(); token != JsonToken.END_ARRAY; token = parser.nextToken()) {
                array.add(read(parser, token));
            }
            return array;
        }
        return first == JsonToken.VALUE_STRING ? TREES.getNodeFactory().textNode(parser.getText())
                : TREES.getNodeFactory().rawValueNode(new RawValue(parser.getText()));
    }
}
