package io.leasehold.replication;

import static io.leasehold.rig.TestCluster.LONG;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.NodeSettings;
import io.leasehold.rig.Child;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.Participant;
import io.leasehold.structures.RemoteAtomicLong;
import io.leasehold.structures.RemoteElection;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Jvm;
import io.leasehold.testsupport.Ports;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Each instance of an application is a JVM with an embedded member.
@Timeout(180)
@Tag("system")
final class EmbeddedInstancesTest {
    private final List<String> addresses = Stream.generate(() -> "127.0.0.1:" + Ports.unused()).limit(3).toList();
    private final List<Child> started = new ArrayList<>();

    @TempDir
    Path root;

    /// Responds to each line.
    static final class Instance {
        public static void main(String[] arguments) {
            try (Leasehold client = Leasehold.builder().member(arguments[0], Path.of(arguments[2])).memberAddress(arguments[1])
                    .memberNode(NodeOptions.ofMemory(64 << 20), NodeSettings.DEFAULTS).connect()) {
                client.member().orElseThrow().whenReady().join();
                RemoteAtomicLong counter = client.counter("counter").timeout(LONG).open();
                RemoteElection<String> election = client.election("instances", Codec.UTF_8).open();
                Participant me = election.join(arguments[1]);
                for (String line = IO.readln(); line != null; line = IO.readln()) {
                    IO.println(switch (line) {
                        case "count" -> counter.incrementAndGet();
                        case "leading member" -> leaderOfCatalogue(client);
                        case "leads" -> me.isLeader();
                        case "instances" -> String.join(",", election.participants());
                        default -> throw new IllegalArgumentException(line);
                    });
                }
            } catch (IllegalStateException e) {
                IO.println(e.getMessage());
            }
        }

        private static int leaderOfCatalogue(Leasehold client) {
            return client.members().list().stream().flatMap(member -> member.replicas().stream()).filter(replica -> replica.group() == 0)
                    .mapToInt(replica -> replica.leader()).max().orElseThrow();
        }
    }

    @AfterEach
    void killAll() {
        started.forEach(Child::close);
    }

    private Child start(int number, String classPath) throws IOException {
        started.add(new Child(Child.small(Jvm.of(Instance.class)).classPath(classPath)
                .arguments(List.of(String.join(",", addresses), addresses.get(number), root.resolve("data" + number))).builder()));
        return started.getLast();
    }

    private List<Child> startThree() throws IOException {
        return List.of(start(0, Jvm.CLASS_PATH), start(1, Jvm.CLASS_PATH), start(2, Jvm.CLASS_PATH));
    }

    @Test
    void theOthersGoOnWhenTheLeaderIsKilled_andItReturns() throws IOException {
        List<Child> all = startThree();
        assertThat(all).map(instance -> instance.ask("count")).containsExactly("1", "2", "3");
        int leader = Integer.parseInt(all.getFirst().ask("leading member"));

        all.get(leader).kill();

        assertThat(all.get((leader + 1) % 3).ask("count")).isEqualTo("4");
        Child returned = start(leader, Jvm.CLASS_PATH);
        assertThat(returned.ask("count")).isEqualTo("5");
        all.get((leader + 1) % 3).dismiss();
        assertThat(all.get((leader + 1) % 3).process().exitValue()).isZero();
        assertThat(returned.ask("count")).isEqualTo("6");
    }

    private static Child awaitLeader(List<Child> candidates) {
        Await.until(LONG, "one leads", () -> candidates.stream().anyMatch(instance -> instance.ask("leads").equals("true")));
        List<Child> leaders = candidates.stream().filter(instance -> instance.ask("leads").equals("true")).toList();
        assertThat(leaders).hasSize(1);
        return leaders.getFirst();
    }

    @Test
    void threeInstancesElectALeader_andAnotherWhenItIsKilled() throws IOException {
        List<Child> all = startThree();
        Child first = awaitLeader(all);
        List<String> byAge = Splitter.on(',').splitToList(first.ask("instances"));
        assertThat(byAge).containsExactlyInAnyOrderElementsOf(addresses).startsWith(addresses.get(all.indexOf(first)));

        first.kill();

        Child second = awaitLeader(all.stream().filter(Child::isAlive).toList());
        assertThat(addresses.get(all.indexOf(second))).isEqualTo(byAge.get(1));
        assertThat(second.ask("instances")).isEqualTo(String.join(",", byAge.subList(1, 3)));
    }

    @Test
    void anInstanceWithoutTheModuleNamesIt() throws IOException {
        String without = Splitter.on(File.pathSeparator).splitToStream(Jvm.CLASS_PATH)
                .filter(entry -> !entry.matches(".*replication.target.(classes|leasehold-replication.*)"))
                .collect(Collectors.joining(File.pathSeparator));

        assertThat(start(0, without).readLine()).contains("needs io.leasehold:leasehold-replication on the class path");
    }
}
