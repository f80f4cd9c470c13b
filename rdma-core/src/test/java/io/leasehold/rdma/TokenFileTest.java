package io.leasehold.rdma;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A token file admits whom its writer meant, or is refused.
final class TokenFileTest {
    private static final String TOKEN = "5ec2e75ec2e75ec2e75ec2e75ec2e7aa";

    @TempDir
    private Path folder;

    private static String digest(String token) throws NoSuchAlgorithmException {
        return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(token.getBytes(UTF_8)));
    }

    private Tls read(String line) throws IOException {
        return Tls.builder().acceptTokens(Files.writeString(folder.resolve("tokens"), "ops another-token-0123456789\n" + line)).build();
    }

    @ParameterizedTest
    @ValueSource(strings = {"#", ";", "; ", "\t;;", "//", " // don't \""})
    void aLineThatIsCommentedOutAdmitsNobody(String mark) throws IOException {
        assertThat(read(mark + "billing " + TOKEN).principalOf(TOKEN)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"sha256:", "SHA256:", "Sha256:", "SHA-256:"})
    void aDigestAdmitsItsTokenAndNotItsText(String prefix) throws Exception {
        Tls tls = read("billing " + prefix + digest(TOKEN));
        assertThat(tls.principalOf(TOKEN)).hasValue("billing");
        assertThat(tls.principalOf(prefix + digest(TOKEN))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiterString = " => ", quoteCharacter = '§', textBlock = """
            !billing SECRET => exception
            -billing SECRET => exception
            --billing SECRET => comment
            %billing SECRET => comment
            /*billing SECRET*/ => comment
            'billing' SECRET => quote
            billing: SECRET => separator
            billing,sales SECRET => separator
            rene\u0301 SECRET => NFC
            SECRET billing-department => principal comes first
            sha256:DIGEST billing-department => principal comes first
            billing 'SECRET' => single quotes
            billing SECRET; => separator
            billing "SECRET", => separator
            billing =SECRET => separator
            billing SECRET#old => comment
            billing SECRET ; old => comment
            billing sha256=DIGEST => digest
            billing sha256-DIGEST => digest
            billing 'sha256:DIGEST' => digest
            billing {SHA256}DIGEST => digest
            billing "sha512:DIGESTDIGEST" => digest
            billing md5:SECRET => digest
            billing $2b$12$SECRET => digest
            billing sha256:NOTHING => empty token
            billing $TOKEN_OF_BILLING => variable
            billing "${TOKEN_OF_BILLING}" => variable
            billing <put-the-token-here> => variable
            billing /run/secrets/billing => file
            """)
    void anAmbiguousLineIsRefusedAndNotQuoted(String line, String cause) throws NoSuchAlgorithmException {
        String filled = line.replace("SECRET", TOKEN).replace("DIGEST", digest(TOKEN)).replace("NOTHING", digest(""));
        assertThatIllegalArgumentException().isThrownBy(() -> read(filled)).withMessageContaining("tokens, line 2: ")
                .withMessageContaining(cause).withMessageNotContaining(TOKEN).withMessageNotContaining(digest(TOKEN))
                .withMessageNotContaining("billing");
    }

    @Test
    void quotesOrADigestStateWhatWouldBeAmbiguous() throws Exception {
        assertThat(read("\";billing\" \"'" + TOKEN + "'\"").principalOf("'" + TOKEN + "'")).hasValue(";billing");
        assertThat(read("billing sha256:" + digest("md5:" + TOKEN)).principalOf("md5:" + TOKEN)).hasValue("billing");
    }

    @Test
    void generatedPasswordsNeedNoQuotes() throws IOException {
        Random random = new Random(1);
        Map<String, String> written = new HashMap<>(Map.of("base64", "//8AAQIDBAUGBwgJ+/8=", "hex", TOKEN + TOKEN, "o'neil@example.org",
                ";a#b,c'd$E//f!0123456789"));
        for (int i = 0; i < 1000; i++) {
            written.put("user-" + i, "x" + random.ints(23, '#', '~' + 1).mapToObj(Character::toString).collect(Collectors.joining()));
        }
        Tls tls = read(written.entrySet().stream().map(line -> line.getKey() + " " + line.getValue()).collect(Collectors.joining("\n")));
        written.forEach((principal, token) -> assertThat(tls.principalOf(token)).hasValue(principal));
    }
}
