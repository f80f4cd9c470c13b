package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import com.google.common.collect.Multimap;
import com.google.common.collect.Multimaps;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Keeps the tables of `docs/VERIFICATION.md` true: the quick tier runs each test that they name, unless a remark says what does.
final class GuaranteesTest {
    private static final String LONG = "long tier";
    private static final String DEVICE = "RDMA device";
    private static final Pattern MENTION = Pattern.compile("`([^`]+)`(?: \\(([^)]+)\\))?");
    private static final Pattern CLASS = Pattern.compile("(?m)^(?:public |final |abstract )*(?:class|interface) ");
    private static final Pattern ANNOTATIONS = Pattern.compile("(?m)(?:^    @.*\\n(?:^            .*\\n)*)+");
    private static final Pattern TEST = Pattern.compile("@(Test|TestFactory|ParameterizedTest|RepeatedTest|Property|Example)\\b");

    private final Multimap<String, Path> sources;

    GuaranteesTest() throws IOException {
        List<Path> tests = Project.files(Project.ROOT, ".java").stream().map(Project.ROOT::relativize)
                .filter(file -> file.toString().contains("/src/test/") && !file.toString().contains("target/")).toList();
        sources = Multimaps.index(tests, file -> file.getFileName().toString().replace(".java", ""));
    }

    private static String read(Path file) {
        try {
            return Files.readString(Project.ROOT.resolve(file));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// What runs the tests of a source file: nothing to remark, if the quick tier runs any.
    private static String remarkFor(String source) {
        String head = source.substring(0, CLASS.matcher(source).results().findFirst().orElseThrow().start());
        List<String> tests = ANNOTATIONS.matcher(source).results().map(MatchResult::group).filter(TEST.asPredicate()).toList();
        boolean isLong = head.contains("@Tag(\"long\")")
                || (!tests.isEmpty() && tests.stream().allMatch(test -> test.contains("@Tag(\"long\")") || test.contains("@Disabled")));
        return head.contains("@Tag(\"rdma\")") ? DEVICE : isLong ? LONG : "";
    }

    private Stream<String> remarksFor(String name) {
        if (name.matches("p\\d\\d_\\w+")) {
            return Stream.of("").filter(_ -> read(sources.get("LeaseContract").iterator().next()).contains(" " + name + "("));
        }
        if (name.endsWith(".sh")) {
            return Stream.of(LONG).filter(_ -> read(Path.of("bin/test")).contains(name));
        }
        return sources.get(name).stream().map(file -> remarkFor(read(file)));
    }

    private List<String> faultsOf(String page) {
        List<String> faults = new ArrayList<>();
        boolean isOfGuarantees = false;
        for (String line : page.lines().toList()) {
            if (line.matches("\\|.* Guarantee \\| Tests? \\|") || !line.startsWith("|")) {
                isOfGuarantees = line.startsWith("|");
            } else if (isOfGuarantees && !line.startsWith("|---")) {
                String cell = Splitter.on('|').omitEmptyStrings().splitToList(line).getLast();
                boolean isCovered = false;
                for (MatchResult mention : MENTION.matcher(cell).results().toList()) {
                    String remark = mention.group(2) == null ? "" : mention.group(2);
                    if (remarksFor(mention.group(1)).noneMatch(remark::equals)) {
                        faults.add(mention.group() + " is missing, or runs in " + remarksFor(mention.group(1)).toList());
                    }
                    isCovered |= !remark.equals(LONG);
                }
                if (!isCovered) {
                    faults.add("only the long tier tests" + cell);
                }
            }
        }
        return faults;
    }

    @Test
    void eachGuaranteeHasATestInTheQuickTier_orSaysWhatItNeeds() {
        assertThat(faultsOf(read(Path.of("docs/VERIFICATION.md")))).isEmpty();
    }

    @Test
    void anUntrueRowIsNoticed() {
        String table = "| Guarantee | Tests |\n|---|---|\n| It holds. | %s |";
        assertThat(faultsOf(table.formatted("`ManualTest`"))).isEmpty();
        assertThat(List.of("`NoSuchTest`", "`p99_none`", "`VerbsConformanceTest`", "`LocalLeaseProperties`",
                "`LocalLeaseProperties` (long tier)", "`ManualTest` (RDMA device)", "none"))
                .allSatisfy(cell -> assertThat(faultsOf(table.formatted(cell))).isNotEmpty());
    }
}
