package io.leasehold.tools;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The scripts that are to run on macOS have none of the usual forms that its bash 3.2 or its `paste` lacks.
///
/// Only a run there shows an empty array that is expanded under `set -u`.
final class PortableScriptsTest {
    private static final Path CHECKOUT = Path.of("..");
    private static final Set<String> LINUX_ONLY = Set.of("selftest.sh", "turnover.sh");
    private static final Pattern UNKNOWN = Pattern.compile(String.join("|",
            "\\$\\{(\\w+|[@*])(\\[[^]]*])?([,^]|@[A-Za-z]})",
            "\\$\\{\\w+\\[-\\d",
            "\\b(mapfile|readarray|coproc|BASHPID|EPOCHSECONDS|EPOCHREALTIME|globstar|wait -n)\\b",
            "\\b(declare|local) -\\w*[Agnlu]",
            "\\[\\[ (! )?-v ",
            " \\|& |&>>|;&|exec \\{",
            "paste -sd (' '|\\S+) *($|[)|<])"));

    private static boolean isUnknown(String line) {
        return !line.strip().startsWith("#") && UNKNOWN.matcher(line).find();
    }

    @Test
    void theScriptsHaveNoneOfThem() throws IOException {
        List<Path> scripts = new ArrayList<>();
        for (String folder : List.of("bin", "bin/lib", "tools/dist", "test-cluster")) {
            try (Stream<Path> files = Files.list(CHECKOUT.resolve(folder))) {
                files.filter(Files::isRegularFile).filter(file -> file.getFileName().toString().matches("[^.]+(\\.sh)?"))
                        .filter(file -> !LINUX_ONLY.contains(file.getFileName().toString())).forEach(scripts::add);
            }
        }
        assertThat(scripts).contains(CHECKOUT.resolve("bin/test"), CHECKOUT.resolve("test-cluster/up.sh"))
                .allSatisfy(file -> assertThat(Files.readAllLines(file)).as("%s", file).filteredOn(line -> isUnknown(line)).isEmpty());
    }

    @ParameterizedTest
    @ValueSource(strings = {"a=${b,,}", "a=${b[0]^}", "ssh \"${@@Q}\"", "a=${b[-1]}", "mapfile -t a", "local -A a", "[[ -v a ]]", "a |& b",
        "a &>>log", "a) b ;;&", "exec {log}>file", "$(a | paste -sd ' ')"})
    void eachIsFound(String line) {
        assertThat(isUnknown(line)).isTrue();
    }
}
