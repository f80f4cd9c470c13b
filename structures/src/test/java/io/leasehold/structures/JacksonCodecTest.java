package io.leasehold.structures;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import java.lang.foreign.MemorySegment;
import java.util.List;
import org.junit.jupiter.api.Test;

final class JacksonCodecTest {
    private static final ObjectMapper MAPPER = new ObjectMapper().enable(SerializationFeature.INDENT_OUTPUT);

    record User(String name, int age) { }

    @Test
    void valuesAreStoredAsPlainJson() {
        Codec<List<User>> codec = JacksonCodec.of("users", MAPPER, new TypeReference<List<User>>() { });
        try (Leasehold client = Leasehold.embedded()) {
            RemoteHashMap<Integer, List<User>> map = client.map("map", Codec.INT, codec).open();
            map.put(1, List.of(new User("Zoë", 7)));
            assertThat(map.get(1)).containsExactly(new User("Zoë", 7));
            assertThat(client.map("map", Codec.INT, Codec.raw("json:users")).open().get(1)).asString(UTF_8)
                    .isEqualTo("[{\"name\":\"Zoë\",\"age\":7}]");
        }
    }

    @Test
    void whatCannotBeConvertedIsRefused() {
        Codec<Object> any = JacksonCodec.of("any", MAPPER, Object.class);
        for (String json : List.of("", "{\"name\":", "null", "{} {}", "[".repeat(100_000))) {
            assertThatIllegalArgumentException().as("%.10s", json)
                    .isThrownBy(() -> any.decode(MemorySegment.ofArray(json.getBytes(UTF_8))));
        }
        assertThatIllegalArgumentException().isThrownBy(() -> any.encodedBytes(new Object()));
    }
}
