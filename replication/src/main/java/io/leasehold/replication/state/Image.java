package io.leasehold.replication.state;

import java.util.List;
import java.util.function.Consumer;

/// A state as it was after one entry, which another thread writes while later entries are applied. A snapshot is a sequence of records.
public interface Image {
    /// Writes the records.
    ///
    /// @throws java.util.concurrent.CancellationException if a structure was dropped meanwhile
    void writeTo(Consumer<byte[]> records);

    /// Stops keeping what has been overwritten since.
    default void release() {
    }

    /// An image of records that are at hand.
    static Image of(List<byte[]> records) {
        return records::forEach;
    }

    /// The images one after the other.
    static Image concat(List<Image> parts) {
        return new Image() {
            @Override
            public void writeTo(Consumer<byte[]> records) {
                parts.forEach(part -> part.writeTo(records));
            }

            @Override
            public void release() {
                parts.forEach(Image::release);
            }
        };
    }
}
