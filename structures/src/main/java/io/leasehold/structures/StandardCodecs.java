package io.leasehold.structures;

import com.google.common.hash.Hashing;
import io.leasehold.structures.internal.memory.LittleEndian;
import io.leasehold.structures.internal.value.CodecName;
import io.leasehold.structures.internal.value.DirectCodec;
import io.leasehold.structures.internal.value.EvolvingCodec;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;

/// The codecs that [Codec] offers.
final class StandardCodecs {
    private StandardCodecs() {
    }

    record Utf8(String name) implements Codec<String>, DirectCodec<String> {
        @Override
        public byte[] toBytes(String value) {
            byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
            if (com.google.common.primitives.Bytes.contains(bytes, (byte) '?')) {
                // The JDK may have put that in place of an unpaired surrogate, which this refuses.
                int _ = encodedBytes(value);
            }
            return bytes;
        }

        @Override
        public String fromBytes(byte[] bytes, int at, int length) {
            return new String(bytes, at, length, StandardCharsets.UTF_8);
        }

        @Override
        public int encodedBytes(String value) {
            return com.google.common.base.Utf8.encodedLength(value);
        }

        @Override
        public void encode(String value, MemorySegment into) {
            byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
            MemorySegment.copy(bytes, 0, into, ValueLayout.JAVA_BYTE, 0, bytes.length);
        }

        @Override
        public String decode(MemorySegment from) {
            return new String(Codec.BYTES.decode(from), StandardCharsets.UTF_8);
        }
    }

    record Bytes(String name) implements Codec<byte[]>, DirectCodec<byte[]> {
        @Override
        public byte[] toBytes(byte[] value) {
            return value;
        }

        @Override
        public byte[] fromBytes(byte[] bytes, int at, int length) {
            return Arrays.copyOfRange(bytes, at, at + length);
        }

        @Override
        public int encodedBytes(byte[] value) {
            return value.length;
        }

        @Override
        public void encode(byte[] value, MemorySegment into) {
            MemorySegment.copy(value, 0, into, ValueLayout.JAVA_BYTE, 0, value.length);
        }

        @Override
        public byte[] decode(MemorySegment from) {
            // Not by toArray, which makes a layout each time: that took longer than the copying.
            byte[] value = new byte[(int) from.byteSize()];
            MemorySegment.copy(from, ValueLayout.JAVA_BYTE, 0, value, 0, value.length);
            return value;
        }
    }

    record Int32(String name) implements Codec<Integer> {
        @Override
        public int encodedBytes(Integer value) {
            return Integer.BYTES;
        }

        @Override
        public void encode(Integer value, MemorySegment into) {
            into.set(LittleEndian.INT, 0, value);
        }

        @Override
        public Integer decode(MemorySegment from) {
            return from.get(LittleEndian.INT, 0);
        }
    }

    record Int64(String name) implements Codec<Long> {
        @Override
        public int encodedBytes(Long value) {
            return Long.BYTES;
        }

        @Override
        public void encode(Long value, MemorySegment into) {
            into.set(LittleEndian.LONG, 0, value);
        }

        @Override
        public Long decode(MemorySegment from) {
            return from.get(LittleEndian.LONG, 0);
        }
    }

    record Uuid(String name) implements Codec<UUID> {
        @Override
        public int encodedBytes(UUID value) {
            return 2 * Long.BYTES;
        }

        @Override
        public void encode(UUID value, MemorySegment into) {
            into.set(LittleEndian.LONG, 0, value.getMostSignificantBits());
            into.set(LittleEndian.LONG, Long.BYTES, value.getLeastSignificantBits());
        }

        @Override
        public UUID decode(MemorySegment from) {
            return new UUID(from.get(LittleEndian.LONG, 0), from.get(LittleEndian.LONG, Long.BYTES));
        }
    }

    /// A codec made of two functions; it writes twice, once to learn the length.
    record Composed<T>(String name, BiConsumer<? super T, ? super CodecOutput> writer,
            Function<? super CodecInput, ? extends T> reader) implements Codec<T>, DirectCodec<T> {
        Composed {
            CodecName.check(name);
        }

        @Override
        public int encodedBytes(T value) {
            return written(value).size();
        }

        @Override
        public void encode(T value, MemorySegment into) {
            written(value).copyTo(into);
        }

        @Override
        public T decode(MemorySegment from) {
            return reader.apply(new CodecInput(from));
        }

        @Override
        public byte[] toBytes(T value) {
            CodecOutput output = written(value);
            byte[] bytes = new byte[output.size()];
            output.copyTo(MemorySegment.ofArray(bytes));
            return bytes;
        }

        @Override
        public T fromBytes(byte[] bytes, int at, int length) {
            return decode(MemorySegment.ofArray(bytes).asSlice(at, length));
        }

        private CodecOutput written(T value) {
            CodecOutput output = new CodecOutput();
            writer.accept(value, output);
            return output;
        }
    }

    /// A codec that holds an evolving record.
    record Evolving<T>(Codec<T> codec, Form form, long shapeDigest) implements Codec<T>, EvolvingCodec, DirectCodec<T> {
        /// @param shapes names all components of its records
        static <T> Codec<T> of(Form form, String shapes) {
            return new Evolving<>(form.toCodec(), form, (Hashing.sha256().hashString(shapes, StandardCharsets.UTF_8).asLong() >>> 1) | 1);
        }

        /// The codec of a collection, which evolves if one of those that it is made of does.
        static <T> Codec<T> inherit(Form whole, Codec<?>... parts) {
            return whole.keeper() == null ? whole.toCodec() : of(whole,
                    Stream.of(parts).map(part -> part instanceof EvolvingCodec one ? one.shapeDigest() : 0).toList().toString());
        }

        @Override
        public byte[] keepUnknown(byte[] stored, byte[] next) {
            try {
                return form.keep(stored, next);
            } catch (IndexOutOfBoundsException e) {
                throw new IllegalArgumentException("the stored bytes are no value of the codec '" + name() + "'", e);
            }
        }

        @Override
        @SuppressWarnings("unchecked") // Each implements both for one type.
        public byte[] toBytes(T value) {
            if (codec instanceof DirectCodec<?> direct) {
                return ((DirectCodec<T>) direct).toBytes(value);
            }
            byte[] bytes = new byte[encodedBytes(value)];
            encode(value, MemorySegment.ofArray(bytes));
            return bytes;
        }

        @Override
        @SuppressWarnings("unchecked") // As above.
        public T fromBytes(byte[] bytes, int at, int length) {
            return codec instanceof DirectCodec<?> direct ? ((DirectCodec<T>) direct).fromBytes(bytes, at, length)
                    : decode(MemorySegment.ofArray(bytes).asSlice(at, length));
        }

        @Override
        public String name() {
            return codec.name();
        }

        @Override
        public int encodedBytes(T value) {
            return codec.encodedBytes(value);
        }

        @Override
        public void encode(T value, MemorySegment into) {
            codec.encode(value, into);
        }

        @Override
        public T decode(MemorySegment from) {
            return codec.decode(from);
        }
    }
}
