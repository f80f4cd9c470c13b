package io.leasehold.spring;

import io.leasehold.integration.internal.ObjectValues;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.springframework.core.serializer.support.SerializationDelegate;

/// Encodes values by the application's serializer if it has one, and otherwise as [ObjectValues]. It reads both, so an application can
/// change over without losing its sessions. Thread-safe.
final class StoredValues {
    /// Java's streams begin with another byte.
    private static final byte CUSTOM_MARK = 1;

    private final ObjectValues builtIn;
    private final @Nullable SerializationDelegate custom;

    StoredValues(ObjectValues builtIn, @Nullable SerializationDelegate custom) {
        this.builtIn = builtIn;
        this.custom = custom;
    }

    /// @throws IllegalArgumentException with the reason why the value cannot be stored, or could not be read again
    byte[] encode(@Nullable Object value) {
        if (custom == null || value == null) {
            return builtIn.encode(value);
        }
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(CUSTOM_MARK);
        try {
            custom.serialize(value, out);
        } catch (IOException | RuntimeException e) {
            throw new IllegalArgumentException(e.toString(), e);
        }
        byte[] bytes = out.toByteArray();
        decode(bytes);
        return bytes;
    }

    /// @throws IllegalArgumentException if this application cannot read the bytes
    @Nullable Object decode(byte[] bytes) {
        if (bytes.length == 0 || bytes[0] != CUSTOM_MARK) {
            return builtIn.decode(bytes);
        }
        if (custom == null) {
            throw new IllegalArgumentException("it was written by a serializer that this application does not have");
        }
        try {
            return custom.deserialize(new ByteArrayInputStream(bytes, 1, bytes.length - 1));
        } catch (IOException | RuntimeException e) {
            throw new IllegalArgumentException(e.toString(), e);
        }
    }
}
