package io.leasehold.lease.internal.protocol;

import java.lang.foreign.MemorySegment;
import java.util.List;

/// The request of the call that waits until a word differs from the value that the client saw. Little-endian:
///
/// ```
/// request  = timeoutNanos:u64 count:u16 (offset:u64 expected:u64)*
/// response = changed:u8
/// ```
public record AwaitChange(long timeoutNanos, List<Word> words) {
    /// The name of the provider that serves it.
    public static final String PROVIDER = "await-change";

    private static final int WORDS_MAX = 8;

    /// A word at `offset` of the node's memory.
    public record Word(long offset, long expected) {
        public Word {
            if (offset < 0 || offset % Long.BYTES != 0) {
                throw new IllegalArgumentException("offset " + offset + " is not that of an aligned 8-byte word");
            }
        }
    }

    public AwaitChange {
        if (timeoutNanos < 0) {
            throw new IllegalArgumentException("the timeout of " + timeoutNanos + " ns is negative");
        }
        if (words.isEmpty() || words.size() > WORDS_MAX) {
            throw new IllegalArgumentException("a wait watches 1 to " + WORDS_MAX + " words, not " + words.size());
        }
        words = List.copyOf(words);
    }

    public byte[] encode() {
        byte[] bytes = new byte[Long.BYTES + Short.BYTES + words.size() * 2 * Long.BYTES];
        MessageWriter out = new MessageWriter(MemorySegment.ofArray(bytes), 0).u64(timeoutNanos).count(words.size(), WORDS_MAX, "words");
        words.forEach(word -> out.u64(word.offset).u64(word.expected));
        return bytes;
    }

    /// Reads a request.
    ///
    /// @throws IllegalArgumentException if it is malformed, which is how a provider refuses it
    public static AwaitChange decode(byte[] bytes) {
        MessageReader in = new MessageReader(MemorySegment.ofArray(bytes), 0);
        try {
            long timeoutNanos = in.u64();
            List<Word> words = in.list(WORDS_MAX, "words", word -> new Word(word.u64(), word.u64()));
            in.end();
            return new AwaitChange(timeoutNanos, words);
        } catch (MalformedMessageException e) {
            throw new IllegalArgumentException("malformed request to wait for a change: " + e.getMessage(), e);
        }
    }

    public static byte[] encodeResponse(boolean changed) {
        return new byte[] {(byte) (changed ? 1 : 0)};
    }

    /// Anything but "unchanged" counts as a change, because the caller then only reads its words again.
    public static boolean decodeResponse(byte[] bytes) {
        return bytes.length != 1 || bytes[0] != 0;
    }
}
