package io.leasehold.attack;

import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/// Every decoder of Leasehold, and how the fuzzer reaches them: the first byte of an input chooses, the others are read.
public final class Decoders {
    private static final List<Decoder> ALL = Stream.of(FabricDecoders.all(), RendezvousDecoders.all(), ExchangeDecoders.all(),
            LeaseDecoders.all(), StructureDecoders.all(), KvsDecoders.all(), ReplicationDecoders.all(), CodecDecoders.all(),
            DumpDecoders.all(), SettingsDecoders.all(), TlsDecoders.all(), S3Decoders.all(), ArenaDecoders.all(), DisplayDecoders.all())
            .flatMap(List::stream).toList();
    /// The system property with a text that the names of the decoders to try must have.
    static final String ONLY_PROPERTY = "leasehold.fuzz.only";
    private static final String ONLY = System.getProperty(ONLY_PROPERTY, "");

    private Decoders() {
    }

    /// All of them, in the order of the bytes that choose them.
    static List<Decoder> all() {
        return ALL;
    }

    /// The decoder that an input is for.
    static Decoder of(byte[] input) {
        return ALL.get(input.length == 0 ? 0 : Byte.toUnsignedInt(input[0]) % ALL.size());
    }

    /// Called by the fuzzer before the first input: what it takes to load the decoders is not the input's fault.
    public static void fuzzerInitialize() throws Exception {
        for (byte[] seed : seeds(ONLY)) {
            fuzzerTestOneInput(seed);
        }
    }

    /// Called by the fuzzer for each input.
    public static void fuzzerTestOneInput(byte[] input) throws Exception {
        if (input.length > 0 && of(input).name().contains(ONLY)) {
            of(input).reads().read(Arrays.copyOfRange(input, 1, input.length));
        }
    }

    /// An input for each seed of each decoder whose name has `text`.
    static List<byte[]> seeds(String text) {
        return Stream.iterate(0, i -> i < ALL.size(), i -> i + 1).filter(i -> ALL.get(i).name().contains(text))
                .flatMap(i -> ALL.get(i).seeds().stream().map(seed -> input(i, seed))).toList();
    }

    private static byte[] input(int decoder, byte[] bytes) {
        byte[] input = new byte[bytes.length + 1];
        input[0] = (byte) decoder;
        System.arraycopy(bytes, 0, input, 1, bytes.length);
        return input;
    }
}
