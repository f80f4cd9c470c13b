package io.leasehold.tools.display;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/// Shows the values of the codecs whose bytes describe themselves. It loads no class that the bytes name.
public final class StoredText {
    static final String EVOLVING = "evolving:";
    private static final String JCACHE = "jcache-object/1";
    private static final String SPRING = "spring-object/1";

    private StoredText() {
    }

    public static boolean knows(String codec) {
        return codec.startsWith(EVOLVING) || codec.equals(JCACHE) || codec.equals(SPRING);
    }

    /// Returns nothing if the codec is unknown, or the bytes are malformed, too many or nested too deep.
    ///
    /// @param components the names that the components of evolving records may have
    public static Optional<String> of(String codec, byte[] bytes, List<String> components) {
        if (!knows(codec) || bytes.length > Literals.BYTES_MAX) {
            return Optional.empty();
        }
        try {
            return Optional.of(switch (codec) {
                case JCACHE -> new JCacheText(new RecordText(components)).of(ByteBuffer.wrap(bytes), 0);
                case SPRING -> SerializedText.of(bytes, true);
                default -> codec.substring(EVOLVING.length()) + new RecordText(components).of(bytes);
            });
        } catch (IOException | RuntimeException _) {
            // Any client can store any bytes, and one such entry must not end a scan.
            return Optional.empty();
        }
    }
}
