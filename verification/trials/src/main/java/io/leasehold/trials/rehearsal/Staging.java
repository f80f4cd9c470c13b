package io.leasehold.trials.rehearsal;

import com.google.common.collect.Lists;
import io.leasehold.lease.LeaseException;
import io.leasehold.rig.Directories;
import io.leasehold.rig.Replicas;
import io.leasehold.rig.TestCluster;
import io.leasehold.rig.TestNode;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.Members;
import io.leasehold.testkit.Await;
import io.leasehold.trials.driver.Journal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/// Starts copies of production's directories at other addresses, where a test changes the data. Production must not notice.
record Staging(Site production, Leasehold observer, Upheavals upheavals, Journal journal) {
    /// How long copies that need not serve get to do so. New JVMs take much longer to elect a leader.
    private static final Duration CHANCE = Duration.ofSeconds(2);
    private static final Duration CHANCE_OF_PROCESSES = Duration.ofSeconds(20);

    /// What the originals do while their copies start.
    private enum Originals { RUNNING, STOPPED, RESTARTING }

    /// @param copied the numbers of one, most or all nodes
    /// @param stopsAll whether the other nodes stop with the originals
    /// @param listsProduction whether the `--members` of the copies still have production's addresses for the other nodes
    private record Variant(List<Integer> copied, Originals originals, boolean stopsAll, boolean listsProduction) {
        static Variant draw(List<TestNode> nodes, RandomGenerator random) {
            List<Integer> numbers = new ArrayList<>(Lists.transform(nodes, TestNode::number));
            Collections.shuffle(numbers, random);
            return new Variant(numbers.subList(0, Plan.pick(List.of(1, nodes.size() / 2 + 1, nodes.size()), random)),
                    Plan.pick(List.of(Originals.values()), random), random.nextBoolean(), random.nextBoolean());
        }

        List<TestNode> copiedOf(Site site) {
            return copied.stream().map(site.nodes::get).toList();
        }
    }

    void rehearse(RandomGenerator random, Duration time) throws IOException {
        Variant variant = Variant.draw(production.nodes, random);
        journal.note("staging is " + variant);
        Orders orders = new Orders(production, observer);
        orders.place(1);
        orders.place(1);
        try (Site staging = production.twin()) {
            copy(variant, staging);
            start(variant, staging);
            List<TestNode> copies = variant.copiedOf(staging);
            Leasehold tester = staging.connect(Credentials.OPERATOR, copies.stream().map(TestNode::address).toList());
            Orders copied = orders.inCopy(tester);
            boolean isWhole = copies.size() == staging.nodes.size();
            if (isWhole) {
                copies.forEach(Signals::awaitReady);
                copied.check();
                copied.spoil();
            } else {
                tryToSpoil(copies, copied);
            }
            if (!production.cluster.started().isEmpty()) {
                checkListsNoCopy(staging);
            }
            production.startAll(_ -> true);
            orders.check();
            orders.place(1);
            Site.pass(time);
            if (isWhole) {
                copied.check();
                Replicas.await(tester::members, _ -> true, "staging lists only itself",
                        members -> Lists.transform(members, Members.Member::address).equals(staging.cluster.addresses()));
            }
            checkListsNoCopy(staging);
        }
        orders.check();
    }

    private void copy(Variant variant, Site staging) {
        upheavals.loseVolatile("the stop for a copy");
        TestCluster.inParallel(variant.stopsAll ? production.nodes : variant.copiedOf(production), TestNode::stop);
        variant.copiedOf(production).forEach(node -> Directories.copy(node.directory(), staging.cluster.node(node.number()).directory()));
        List<TestNode> left = production.cluster.started();
        // A fourth member may have no replica that could lack a leader.
        if (left.size() == 1 && production.nodes.size() <= 3) {
            new Signals(production).checkStranded(left.getFirst());
        }
    }

    private void start(Variant variant, Site staging) {
        if (variant.originals == Originals.RUNNING) {
            production.startAll(_ -> true);
        }
        List<TestNode> copies = variant.copiedOf(staging);
        List<String> members = staging.nodes.stream()
                .map(node -> variant.listsProduction && !copies.contains(node) ? production.nodes.get(node.number()) : node)
                .map(TestNode::address).toList();
        Stream<TestNode> restarting = production.nodes.stream()
                .filter(node -> variant.originals == Originals.RESTARTING && !node.isStarted());
        TestCluster.inParallel(Stream.concat(copies.stream(), restarting).toList(), node -> {
            if (!copies.contains(node) || copies.size() == members.size()) {
                node.start();
                return;
            }
            try {
                node.start(members);
            } catch (UncheckedIOException | IllegalStateException e) {
                journal.note("the copy of node " + node.number() + " refuses to start: " + e);
            }
        });
    }

    /// Copies of only some directories may refuse or wait. The test calls them anyway, since they might send it on to production.
    private void tryToSpoil(List<TestNode> copies, Orders copied) {
        List<TestNode> started = copies.stream().filter(TestNode::isStarted).toList();
        if (started.isEmpty()) {
            return;
        }
        boolean isSpoilt = Await.holdsWithin(production.deployment.hasProcesses() ? CHANCE_OF_PROCESSES : CHANCE, () -> {
            try {
                copied.spoilOnce();
                return true;
            } catch (LeaseException _) {
                return false;
            }
        });
        // Copies that say that they are ready must serve.
        if (!isSpoilt && started.stream().allMatch(Signals::isReady)) {
            copied.spoil();
            isSpoilt = true;
        }
        journal.note(isSpoilt ? "a test has changed staging" : "staging serves no test");
    }

    private void checkListsNoCopy(Site staging) {
        for (Members.Member member : Replicas.await(observer::members, _ -> true, "production lists its members", _ -> true)) {
            if (staging.cluster.addresses().contains(member.address())) {
                throw new AssertionError("production has taken the copy at " + member.address() + " for node " + member.node());
            }
        }
    }
}
