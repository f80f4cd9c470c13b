package io.leasehold.attack;

import java.util.List;

/// Something that reads what others have written, to be tried on bytes that nobody should have written.
///
/// @param name what a person calls it
/// @param reads reads any bytes; throws if and only if the decoder breaks a promise: what the decoder may throw is caught here
/// @param seeds a few inputs that are right, for others to be made of
public record Decoder(String name, Reading reads, List<byte[]> seeds) {
    /// Reads bytes.
    @FunctionalInterface
    public interface Reading {
        /// Tries it.
        void read(byte[] bytes) throws Exception;
    }

    @Override
    public String toString() {
        return name;
    }

    /// A promise of a decoder that was broken, though nothing was thrown.
    ///
    /// @throws AssertionError unless `kept`
    public static void promise(boolean kept, String what) {
        if (!kept) {
            throw new AssertionError("broken promise: " + what);
        }
    }
}
