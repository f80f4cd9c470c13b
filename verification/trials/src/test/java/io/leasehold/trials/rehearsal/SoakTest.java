package io.leasehold.trials.rehearsal;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testkit.RunSeed;
import io.leasehold.testsupport.Tier;
import io.leasehold.trials.driver.Fault;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs({OS.LINUX, OS.MAC})
@Tag("long")
@Timeout(1800)
final class SoakTest implements RunSeed.Reported {
    private static final int DISTURBANCES = Tier.of(16, 64);

    private final List<String> journal = new CopyOnWriteArrayList<>();
    @TempDir
    private Path root;

    private String failureOf(int disturbances, Fault fault) throws IOException {
        List<ProcessHandle> before = ProcessHandle.current().children().toList();
        String failure = new Soak(disturbances, Duration.ofMillis(500), Duration.ofSeconds(6), 64, RunSeed.value(), fault)
                .run(root, root, journal::add).orElse("");
        assertThat(ProcessHandle.current().children()).isSubsetOf(before);
        return failure;
    }

    @Test
    void handlesOutliveSessions_nothingIsLost_andMemoryComesBack() throws Exception {
        assertThat(failureOf(DISTURBANCES, Fault.NONE)).isEmpty();
        assertThat(journal).filteredOn(line -> line.endsWith("is killed")).hasSize(DISTURBANCES / 2);
        assertThat(journal).filteredOn(line -> line.matches("\\S+ (cut|hold|pause|pause-client) begins.*")).hasSize(DISTURBANCES / 2)
                .as("an outage that ends sessions, after which all handles have to go on")
                .anyMatch(line -> line.endsWith("cut begins, with node 0 and 6000 ms"));
        assertThat(journal).anyMatch(line -> line.contains("take-stock begins")).anyMatch(line -> line.startsWith("all data is removed"));
        assertThat(Files.readAllLines(root.resolve("soak.csv"))).as("live data").anyMatch(line -> line.matches("[\\d.]+,\\d{7,},\\d{7,}"));
        assertThat(DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(root.resolve("soak.svg").toFile())
                .getElementsByTagName("polyline").getLength()).isEqualTo(2);
    }

    /// The run ends with its first finding, long before the last disturbance.
    @Test
    void aLostAcknowledgedWriteIsFound() throws IOException {
        assertThat(failureOf(400, Fault.LOST_WRITE)).contains("not linearizable");
    }

    @Test
    void memoryThatDoesNotComeBackIsFound() throws IOException {
        assertThat(failureOf(2, Fault.LEAK)).contains("the node uses at most");
    }
}
