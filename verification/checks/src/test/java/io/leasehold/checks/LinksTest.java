package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Each link of a page to a file or a heading of the project resolves.
final class LinksTest {
    private static final Pattern LINK = Pattern.compile("]\\((?!\\w+:)([^)#\\s]*)(?:#([^)\\s]+))?\\)");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)");

    @Test
    void allResolve() throws IOException {
        List<Path> pages = Project.files(Project.ROOT, ".md").stream()
                .filter(page -> !Iterables.contains(Project.ROOT.relativize(page), Path.of("target"))).toList();
        assertThat(pages).contains(Project.ROOT.resolve("README.md"));
        for (Path page : pages) {
            assertThat(brokenIn(page)).as("the broken links of %s", page).isEmpty();
        }
    }

    @Test
    void aMissingFileOrHeadingIsFound(@TempDir Path folder) throws IOException {
        Path page = Files.writeString(folder.resolve("A.md"), """
                # What `get` doesn't do
                ```
                # comment
                ```
                [a](#what-get-doesnt-do) [b](A.md#comment) [c](B.md) [d](https://example.org/B.md)
                """);

        assertThat(brokenIn(page)).containsExactly("](A.md#comment)", "](B.md)");
    }

    private static List<String> brokenIn(Path page) throws IOException {
        List<String> broken = new ArrayList<>();
        for (Matcher link = LINK.matcher(proseOf(page)); link.find();) {
            Path target = link.group(1).isEmpty() ? page : page.resolveSibling(link.group(1));
            if (!Files.exists(target) || (link.group(2) != null && !anchorsOf(target).contains(link.group(2)))) {
                broken.add(link.group());
            }
        }
        return broken;
    }

    private static String proseOf(Path page) throws IOException {
        return Files.readString(page).replaceAll("(?s)```.*?```", "");
    }

    /// GitHub makes them so.
    private static List<String> anchorsOf(Path page) throws IOException {
        return HEADING.matcher(proseOf(page)).results()
                .map(heading -> heading.group(1).toLowerCase(Locale.ROOT).replaceAll("[^\\p{L}\\d _-]", "").replace(' ', '-')).toList();
    }
}
