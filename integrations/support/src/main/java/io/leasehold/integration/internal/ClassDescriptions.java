package io.leasehold.integration.internal;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.io.InvalidClassException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Writes and reads the descriptions of classes within a serialized value. Thread-safe.
///
/// Java's own form refers to earlier parts of the stream, so a reader must parse it each time, which is most of the work for a small
/// value. Here each description is a stream of its own behind a length of two bytes, and a reader recognises one that it has seen.
final class ClassDescriptions {
    private static final int BYTES_MAX = 0xffff;
    private static final int KNOWN_BYTES_MAX = 1 << 20;

    private final Consumer<ObjectStreamClass> check;
    private final Cache<String, Known> known = Caffeine.newBuilder().executor(Runnable::run).maximumWeight(KNOWN_BYTES_MAX)
            .<String, Known>weigher((bytes, _) -> bytes.length()).build();

    private record Known(ObjectStreamClass description, StreamGraph.Layout layout) {
    }

    /// @param check sees each new description, and refuses it by throwing
    ClassDescriptions(Consumer<ObjectStreamClass> check) {
        this.check = check;
    }

    static void write(ObjectStreamClass description, DataOutput to) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (Printer printer = new Printer(bytes)) {
            printer.print(description);
        }
        if (bytes.size() > BYTES_MAX) {
            throw new InvalidClassException(description.getName(), "it has too many fields");
        }
        to.writeShort(bytes.size());
        to.write(bytes.toByteArray());
    }

    ObjectStreamClass read(DataInput from) throws IOException, ClassNotFoundException {
        byte[] bytes = new byte[from.readUnsignedShort()];
        from.readFully(bytes);
        return known(bytes).description;
    }

    StreamGraph.Layout layoutIn(ByteBuffer from) throws IOException, ClassNotFoundException {
        byte[] bytes = new byte[from.getChar()];
        from.get(bytes);
        return known(bytes).layout;
    }

    private Known known(byte[] bytes) throws IOException, ClassNotFoundException {
        String key = new String(bytes, StandardCharsets.ISO_8859_1);
        Known found = known.getIfPresent(key);
        if (found == null) {
            try (Parser parser = new Parser(bytes); Parser again = new Parser(bytes)) {
                ObjectStreamClass description = parser.parse();
                check.accept(description);
                int[] sizes = Stream.of(description.getFields()).mapToInt(field -> StreamGraph.Layout.bytesOf(field.getTypeCode()))
                        .toArray();
                found = new Known(description, new StreamGraph.Layout(description.getName(), again.flags(), IntStream.of(sizes).sum(),
                        (int) IntStream.of(sizes).filter(size -> size == 0).count()));
            }
            known.put(key, found);
        }
        return found;
    }

    private static final class Printer extends ObjectOutputStream {
        Printer(ByteArrayOutputStream bytes) throws IOException {
            super(bytes);
        }

        void print(ObjectStreamClass description) throws IOException {
            writeClassDescriptor(description);
        }
    }

    /// It reads only names and flags, and loads no class.
    private static final class Parser extends ObjectInputStream {
        Parser(byte[] bytes) throws IOException {
            super(new ByteArrayInputStream(bytes));
        }

        ObjectStreamClass parse() throws IOException, ClassNotFoundException {
            return readClassDescriptor();
        }

        /// Reads the flags that follow a class's name and version in the stream. `ObjectStreamClass` does not expose them.
        int flags() throws IOException {
            skipNBytes(readUnsignedShort() + (long) Long.BYTES);
            return readByte();
        }
    }
}
