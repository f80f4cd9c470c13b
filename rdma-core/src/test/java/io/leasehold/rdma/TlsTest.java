package io.leasehold.rdma;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The files of certificates, keys and tokens.
@Timeout(60)
final class TlsTest {
    private static final String TOKEN = "secret-0123456789";

    @TempDir
    private Path folder;

    private void openssl(String words) throws IOException {
        Process process = new ProcessBuilder(("openssl " + words).split(" ", -1)).directory(folder.toFile()).redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.onExit().join().exitValue()).as(output).isZero();
    }

    private void issue(String algorithm) throws IOException {
        openssl("req -x509 -nodes -subj /O=shop/CN=alice -keyout key -out chain -newkey " + algorithm);
    }

    private Tls load(String chain, String key) {
        return Tls.builder().certificate(folder.resolve(chain), folder.resolve(key)).trust(folder.resolve(chain)).build();
    }

    @ParameterizedTest
    @CsvSource({"rsa:2048, true", "ec -pkeyopt ec_paramgen_curve:P-384, true", "ed25519, false"})
    void keysAreReadInEachFormAndHoweverTheyWereSaved(String algorithm, boolean hasTraditionalForm) throws IOException {
        issue(algorithm);
        openssl("pkey -in key -out other" + (hasTraditionalForm ? " -traditional" : ""));
        assertThat(load("chain", "other").commonName()).contains("alice");
        String both = Files.readString(folder.resolve("key")) + "# Bag Attributes\n" + Files.readString(folder.resolve("chain"));
        for (byte[] saved : List.of(both.getBytes(UTF_8), both.getBytes(UTF_16), both.indent(2).strip().getBytes(UTF_8),
                ("\uFEFF" + both.replace("\n", " \t\r\n")).getBytes(UTF_8), both.replace("\n", "\u00A0\n").getBytes(UTF_8))) {
            Files.write(folder.resolve("both"), saved);
            assertThat(load("both", "both").commonName()).contains("alice");
        }
    }

    @Test
    void aKeyThatCannotBeUsedIsExplained() throws IOException {
        issue("ec -pkeyopt ec_paramgen_curve:P-256");
        openssl("pkey -in key -out encrypted -aes128 -passout pass:word");
        openssl("pkey -in key -out traditional -traditional -aes128 -passout pass:word");
        openssl("pkey -in key -out binary -outform DER");
        openssl("genpkey -algorithm ec -pkeyopt ec_paramgen_curve:P-256 -out another");
        String key = Files.readString(folder.resolve("key"));
        Files.writeString(folder.resolve("cut"), key.substring(0, 120));
        Files.writeString(folder.resolve("ssh"), key.replace("PRIVATE", "OPENSSH PRIVATE"));
        Map.of("encrypted", "encrypted key", "traditional", "encrypted key", "binary", "in PEM form", "chain", "has no block",
                "another", "does not hold the key", "cut", "cut short", "ssh", "PKCS #8").forEach((file, cause) ->
                assertThatIllegalArgumentException().as(file).isThrownBy(() -> load("chain", file)).withMessageContaining(cause)
                        .withMessageNotContaining(key.substring(40, 60)));
    }

    @ParameterizedTest
    @CsvSource({"rsa-pss -pkeyopt rsa_keygen_bits:1024, RSA-PSS", "ec -pkeyopt ec_paramgen_curve:brainpoolP256r1, EC on brainpoolP256r1",
        "ec -pkeyopt ec_paramgen_curve:secp256k1, EC on secp256k1", "ec -pkeyopt ec_paramgen_curve:brainpoolP256t1, EC on an unknown",
        "ec -pkeyopt ec_paramgen_curve:P-256 -pkeyopt ec_param_enc:explicit, EC on an unknown or unnamed", "rsa:512, RSA with 512 bits"})
    void aKeyOfAnUnsupportedTypeIsNamed(String algorithm, String type) throws IOException {
        issue(algorithm);
        assertThatIllegalArgumentException().isThrownBy(() -> load("chain", "key")).withMessageContaining("unsupported type " + type);
    }

    @ParameterizedTest
    @ValueSource(strings = {"ed25519", "ec -pkeyopt ec_paramgen_curve:P-521", "rsa:1024"})
    void aBinaryFormIsNamed(String algorithm) throws IOException {
        issue(algorithm);
        openssl("pkcs12 -export -in chain -inkey key -passout pass: -out bundle");
        openssl("x509 -in chain -outform DER -out chain.bin");
        openssl("pkey -in key -outform DER -out key.bin");
        Map.of("bundle", "is in PKCS#12 form", "chain.bin", "is in DER form", "key.bin", "is in DER form").forEach((file, form) -> {
            assertThatIllegalArgumentException().isThrownBy(() -> load(file, "key")).withMessageContaining(file + " " + form);
            assertThatIllegalArgumentException().isThrownBy(() -> load("chain", file)).withMessageContaining(file + " " + form);
        });
    }

    @Test
    void aTokenNeedsNoAuthorityOfItsOwn() {
        assertThat(Tls.NONE.withToken(TOKEN).isEnabled()).isTrue();
    }

    @Test
    void tokensAreReadHoweverTheyWereSaved() throws IOException {
        String text = "# Who may connect\nalice " + TOKEN + "\n\"b b\"\tsha256:"
                + "7572BA15FB0BDBD393B4AD8C413A9D1F1253BF8E5A00C47AD9312054A6313CB1";
        for (byte[] saved : List.of(text.getBytes(UTF_8), text.getBytes(UTF_16), text.replace("\n", " # why\n\n").getBytes(UTF_8),
                ("\uFEFF" + text.replace("\n", " \r\n\uFEFF")).getBytes(UTF_8))) {
            Tls tls = Tls.builder().acceptTokens(Files.write(folder.resolve("tokens"), saved)).build();
            assertThat(Stream.of(TOKEN, TOKEN + "b", TOKEN + "c").map(token -> tls.principalOf(token).orElse("")))
                    .containsExactly("alice", "b b", "");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {TOKEN, "bob " + TOKEN, "bob secret-", "bob secret-9876543210 more", "bob \"" + TOKEN, "bob sha256:secret-"})
    void aBadLineOfTokensIsNamedButNotQuoted(String line) throws IOException {
        Path file = Files.writeString(folder.resolve("tokens"), "alice " + TOKEN + "\n" + line);
        assertThatIllegalArgumentException().isThrownBy(() -> Tls.builder().acceptTokens(file)).withMessageContaining("tokens, line 2: ")
                .withMessageNotContaining("secret-");
    }

    @Test
    void aFileWithoutTokensDoesNotAdmitEverybody() throws IOException {
        Path file = Files.writeString(folder.resolve("tokens"), "# alice " + TOKEN);
        assertThatIllegalArgumentException().isThrownBy(() -> Tls.builder().acceptTokens(file)).withMessageContaining("has no token");
    }
}
