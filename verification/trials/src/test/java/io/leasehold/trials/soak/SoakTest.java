package io.leasehold.trials.soak;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.leasehold.testsupport.Tier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs({OS.LINUX, OS.MAC})
final class SoakTest {
    private static final int DISTURBANCES = Tier.of(8, 64);
    private static final long SEED = Tier.of(Tier.QUICK_SEED, Long.getLong("leasehold.seed", System.nanoTime()));

    private static Tally run(int disturbances, boolean losesWrites, Path directory) throws Exception {
        Set<ProcessHandle> before = ProcessHandle.current().children().collect(Collectors.toSet());
        Plan plan = new Plan(disturbances, Duration.ofMillis(500), Duration.ofSeconds(6), 64, SEED, losesWrites, directory);
        Tally tally = Soak.run(plan, System.err::println);
        System.err.println(tally.report());
        assertEquals(List.of(), ProcessHandle.current().children().filter(child -> !before.contains(child)).toList());
        return tally;
    }

    @Test
    @Tag("long")
    void handlesOutliveSessions_nothingIsLost_andMemoryComesBack(@TempDir Path directory) throws Exception {
        Tally tally = run(DISTURBANCES, false, directory);
        assertEquals(List.of(), tally.journal().findings(), () -> "seed " + SEED);
        assertEquals(DISTURBANCES / 2, tally.of(Disturbance.Kind.KILL));
        assertEquals(DISTURBANCES / 2, tally.outages());
        // The first round cuts the connection of the client that is never killed for longer than a session term.
        assertTrue(tally.of(Tally.Event.SESSION_OUTLIVED) > 0, () -> "seed " + SEED);
        assertTrue(Files.readAllLines(directory.resolve("soak.csv")).size() > 2);
        assertEquals(6, DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(directory.resolve("soak.svg").toFile())
                .getElementsByTagName("polyline").getLength());
    }

    @Test
    @Tag("long")
    void aLostAcknowledgedWriteIsFound(@TempDir Path directory) throws Exception {
        // The run ends with its first finding, long before the last disturbance.
        List<String> findings = run(400, true, directory).journal().findings();
        assertTrue(findings.stream().anyMatch(finding -> finding.contains("an acknowledged write is lost")), findings::toString);
    }
}
