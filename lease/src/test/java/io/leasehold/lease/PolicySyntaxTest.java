package io.leasehold.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A policy file grants what its writer meant, or is refused.
final class PolicySyntaxTest {
    @TempDir
    private Path folder;

    private PolicyFile read(String text) throws IOException {
        return PolicyFile.read(Files.writeString(folder.resolve("policy"), text));
    }

    @ParameterizedTest
    @CsvSource(delimiterString = " => ", quoteCharacter = '§', textBlock = """
            app write carts READ logs/* => 4 => second level
            app read write carts => 3 => second level
            app read carts logs/*root admin logs => 5 => second level
            app write carts read-only logs => 4 => second level
            app write carts read: logs => 4 => separator
            app write carts memory=1m => 4 => limit
            app read carts // never wages => 4 => comment
            app read carts// never wages => 3 => comment
            app read carts ; once wages => 4 => semicolon
            app read carts; => 3 => semicolon
            app read carts -- never wages => 4 => comment
            app read carts (never wages) => 4 => comment
            app read carts /* never wages */ => 4 => comment
            app read logs/*# never wages => 3 => begins no comment
            app read carts#never wages => 3 => begins no comment
            app read * !wages => 4 => exception
            app read * -wages => 4 => exception
            app read * except wages => 4 => exception
            app read logs/ * => 4 => all names
            app read carts, logs => 3 => separator
            app read carts,logs => 3 => separator
            app read carts|logs => 3 => separator
            app read = carts => 3 => separator
            app read carts + logs => 4 => punctuation
            app read carts \\ => 4 => punctuation
            app read [carts logs] => 3 => punctuation
            app read 'carts' => 3 => quote
            app read ‘carts’ => 3 => quote
            app read log? => 3 => wildcard
            app read log[0-9] => 3 => wildcard
            app read ${TENANT}/* => 3 => variable
            app read re\u0301sume\u0301s => 3 => NFC
            rene\u0301 read carts => 1 => NFC
            app,web read carts => 1 => separator
            app: read carts => 1 => separator
            !app read carts => 1 => exception
            """)
    void anAmbiguousWordIsRefused_andQuotesMakeItAName(String line, int word, String cause) throws IOException {
        assertThatIllegalArgumentException().isThrownBy(() -> read("root admin *\n" + line))
                .withMessageContaining("policy, line 2: word " + word + " ").withMessageContaining(cause);
        List<String> words = List.of(line.split(" ", -1));
        assertThat(read("\"" + String.join("\" \"", words) + "\"").grants()).isEqualTo(Map.of(words.getFirst(),
                words.stream().skip(2).distinct().collect(Collectors.toMap(name -> name, _ -> words.get(1)))));
    }

    @Test
    void quotesCoverOnlyWhatTheyEnclose() {
        assertThatIllegalArgumentException().isThrownBy(() -> read("app read \"carts\", \"logs\"")).withMessageContaining("separator");
    }

    @ParameterizedTest
    @ValueSource(ints = {0xAD, 0x200B, 0x200D, 0x202E, 0x2028})
    void anInvisibleCharacterIsRefused(int character) {
        assertThatIllegalArgumentException().isThrownBy(() -> read("app" + Character.toString(character) + " quota leases=1"))
                .withMessageContaining("line 1: word 1 has an invisible character");
    }

    @ParameterizedTest
    @ValueSource(strings = {"admin", "carts read", "reader admin/* write-log admin:*", "* lock/* leasehold/members", "logs/** *.tmp *",
        "user#42 user#*", "o'neil résumés 注文", "https://example.org/* /srv/* /*", "{eu}:carts a=b a@b a~b cost$ row[0] 5%", "_ a-b"})
    void ordinaryNamesNeedNoQuotes(String names) throws IOException {
        assertThat(read("app write " + names).grants())
                .isEqualTo(Map.of("app", Stream.of(names.split(" ", -1)).collect(Collectors.toMap(name -> name, _ -> "write"))));
    }

    @Test
    void aLineThatIsCommentedOutGrantsNothing() throws IOException {
        assertThat(read(";app admin *\n  // app admin *\n; the \"old one\napp read carts").grants())
                .isEqualTo(Map.of("app", Map.of("carts", "read")));
    }

    @Test
    void aQuotaThatMissesItsPrincipalByLetterCaseIsRefused() throws IOException {
        assertThatIllegalArgumentException().isThrownBy(() -> read("app read carts\nAPP quota leases=1\n"))
                .withMessageContaining("policy, line 2: ").withMessageContaining("letter case");
        for (String meant : List.of("\"APP\" quota leases=1\napp read carts", "APP quota leases=1\nAPP read a\napp read b",
                "APP quota leases=1")) {
            assertThat(read(meant).quota("APP").leases()).isEqualTo(1);
            assertThat(read(meant).quota("app")).isEqualTo(Quota.UNLIMITED);
        }
    }

    @Test
    void aLimitWithTwoValuesIsRefused() {
        assertThatIllegalArgumentException().isThrownBy(() -> read("app quota memory=1m leases=1 Memory=1g"))
                .withMessageContaining("line 1: memory has two values");
    }
}
