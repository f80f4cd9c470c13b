package io.leasehold.attack;

import static io.leasehold.attack.Decoder.promise;

import io.leasehold.integration.internal.ObjectValues;
import io.leasehold.structures.Codec;
import io.leasehold.tools.display.StoredText;
import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// What `get` and `scan` read of values that other clients have stored.
final class DisplayDecoders {
    private static final int CHARS_PER_BYTE_MAX = 64;
    /// A JCache's list of a null and the serialized string "tea".
    private static final String JCACHE_LIST = "04" + "0000000100" + "0000000f" + "070000000a" + "aced0005740003746561";

    record Order(String item, long count, Optional<BigDecimal> price, Map<DayOfWeek, Order> repeats) {
    }

    private DisplayDecoders() {
    }

    static List<Decoder> all() {
        Order order = new Order("tea", 1, Optional.of(new BigDecimal("-7.50")),
                Map.of(DayOfWeek.MONDAY, new Order("zoë", 2, Optional.empty(), Map.of())));
        Codec<Order> evolving = Codec.ofEvolvingRecord(Order.class);
        ObjectValues spring = new ObjectValues("io.leasehold.attack.*", "", DisplayDecoders.class.getClassLoader());
        return List.of(of(evolving.name(), CodecDecoders.encoded(evolving, order)), of("spring-object/1", spring.encode(order)),
                of("jcache-object/1", HexFormat.of().parseHex(JCACHE_LIST)));
    }

    private static Decoder of(String codec, byte[] seed) {
        promise(shown(codec, seed).contains("\"tea\""), "a value of " + codec + " is shown");
        return new Decoder("display of " + codec, bytes -> promise(shown(codec, bytes).length() <= (long) CHARS_PER_BYTE_MAX * bytes.length,
                "a short value makes a short text"), List.of(seed));
    }

    private static String shown(String codec, byte[] bytes) {
        return StoredText.of(codec, bytes, List.of("item")).orElse("");
    }
}
