package io.leasehold.vertx;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A view of the members as the [BusDirectory] records it: JSON with `number` and `members`.
///
/// @param members their ids, the oldest first
record BusView(long number, List<String> members) {
    static final String KEY = "members";
    static final BusView NONE = new BusView(-1, List.of());

    /// [#NONE] for what is missing or malformed, so that the members replace it.
    static BusView parse(byte @Nullable [] bytes) {
        if (bytes == null) {
            return NONE;
        }
        try {
            JsonObject json = new JsonObject(Buffer.buffer(bytes));
            return new BusView(json.getLong("number"), json.getJsonArray("members").stream().map(String.class::cast).toList());
        } catch (RuntimeException _) {
            return NONE;
        }
    }

    byte[] bytes() {
        return JsonObject.of("number", number, "members", new JsonArray(members)).toBuffer().getBytes();
    }
}
