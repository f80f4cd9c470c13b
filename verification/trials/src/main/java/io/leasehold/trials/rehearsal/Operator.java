package io.leasehold.trials.rehearsal;

import com.google.common.base.Stopwatch;
import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NodeUsage;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.MapBuilder;
import io.leasehold.structures.Members;
import io.leasehold.structures.RemoteWorkQueue;
import io.leasehold.structures.StructureInfo;
import io.leasehold.structures.WorkQueueBuilder;
import io.leasehold.testkit.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Carries out the actions of a scene, tells the models what those destroy, and then mends the cluster as the manual says. Thread-safe.
final class Operator {
    private static final String BALLAST = "ballast";
    /// What the cluster's own catalogues may take of a node.
    private static final long USED_BYTES_MAX = 1 << 20;

    private final Site site;
    private final List<Subject<?>> subjects;
    /// Makes structures with the same names and options, and empty models.
    private final Supplier<List<Subject<?>>> twinMaker;
    private final Consumer<String> diary;
    private final Leasehold observer;
    /// Those that last until the cluster is whole again.
    private final List<Upheaval> open = new CopyOnWriteArrayList<>();
    /// The nodes that have left the cluster, and are switched off.
    private final Set<Node> gone = ConcurrentHashMap.newKeySet();
    private final AtomicInteger files = new AtomicInteger();
    private volatile boolean hasBallast;

    Operator(Site site, List<Subject<?>> subjects, Supplier<List<Subject<?>>> twinMaker, Consumer<String> diary) {
        this.twinMaker = twinMaker;
        this.site = site;
        this.subjects = subjects;
        this.diary = diary;
        observer = site.connect();
    }

    void carryOut(Plan.Step step) throws IOException {
        RandomGenerator random = new SplittableRandom(step.seed());
        Node node = Plan.pick(site.nodes, random);
        Subject<?> subject = Plan.pick(subjects, random);
        // Most faults are shorter than the timeouts of sessions and handles.
        Duration time = Duration.ofMillis(random.nextInt(random.nextInt(4) == 0 ? 7000 : 1500));
        pass(Duration.ofMillis(random.nextInt(200)));
        diary.accept(step + " begins, with node " + node.number + " and " + time.toMillis() + " ms");
        switch (step.action()) {
            case REBALANCE -> hastily(random, "rebalance", "--wait", 20);
            case DRAIN -> takeOut(node, random, "drain", node.number, "--wait", 20);
            case DISCARD -> discard(node, random);
            case REMOVE_MEMBER -> {
                loseVolatile("the removal of node " + node.number);
                takeOut(node, random, "members", "remove", node.number, "--wait", 20);
            }
            case DUMP_AND_RESTORE -> dumpAndRestore(random, time);
            case COPY_AND_RESTORE -> copyAndRestore(time);
            case DESTROY -> destroy(subject);
            case CONFIGURE -> site.run("configure", subject.name, subject instanceof MapSubject ? "--maximum-size" : "--capacity",
                    random.nextInt(1, 5000));
            case INSPECT -> Stream.of(List.of("ls"), List.of("status"), List.of("clients"), List.of("info", subject.name),
                    List.of("scan", subject.name)).forEach(words -> site.run(words.toArray()));
            case RESTART, KILL -> stop(List.of(node), step.action() == Action.KILL, time);
            case RESTART_ALL -> stop(site.nodes, random.nextBoolean(), time);
            case PAUSE -> during(time, node::pause, node::heal);
            case CUT -> during(time, node::cut, node::heal);
            case STRANGER -> stranger(node, time);
            case WRONG_CLOCK -> during(time.plusSeconds(2), () -> node.skew = Duration.ofDays(random.nextBoolean() ? 1 : -1), node::heal);
            case BUSY_SCHEDULER -> occupyCarriers(time);
            case INTERRUPTS -> interruptUsers(random, time);
            case FULL_NODE -> fill(random, time);
        }
    }

    /// Lets the users work.
    private static void pass(Duration time) {
        Uninterruptibles.sleepUninterruptibly(time);
    }

    private static void during(Duration time, Runnable begin, Runnable end) {
        begin.run();
        pass(time);
        end.run();
    }

    private Upheaval shake(String cause, @Nullable Span source, Predicate<Subject<?>> isAffected) {
        Upheaval upheaval = new Upheaval(cause, source);
        subjects.stream().filter(isAffected).forEach(subject -> subject.upheavals.add(upheaval));
        open.add(upheaval);
        return upheaval;
    }

    private void loseVolatile(String cause) {
        Upheaval _ = shake(cause, null, subject -> subject.replicas == 0);
    }

    /// Runs a command, which the operator sometimes interrupts.
    private int hastily(RandomGenerator random, Object... words) {
        return random.nextInt(4) == 0 ? site.commands.runUntil(Duration.ofMillis(random.nextInt(1, 1000)), site.addresses(), words)
                : site.run(words);
    }

    private void stop(List<Node> some, boolean isAbrupt, Duration time) {
        loseVolatile("the stop of nodes " + Lists.transform(some, node -> node.number));
        some.parallelStream().forEach(node -> node.stop(isAbrupt));
        pass(time);
    }

    /// After exit status 0 the node may be switched off, without any loss.
    private void takeOut(Node node, RandomGenerator random, Object... words) {
        site.leaving.add(node);
        if (hastily(random, words) == 0) {
            gone.add(node);
            node.stop(true);
            pass(Duration.ofMillis(300));
        }
    }

    /// The node may be down meanwhile, or only out of reach and then return.
    private void discard(Node node, RandomGenerator random) {
        loseVolatile("the discarding of node " + node.number);
        site.leaving.add(node);
        if (random.nextBoolean()) {
            node.cut();
        }
        if (site.run("drain", node.number, "--discard", "--wait", 20) == 0) {
            gone.add(node);
            pass(Duration.ofMillis(500));
            node.heal();
            pass(Duration.ofMillis(1500));
        }
    }

    private void dumpAndRestore(RandomGenerator random, Duration time) {
        Path file = site.root.resolve("dump-" + files.incrementAndGet());
        Span source = new Span();
        int dumped = hastily(random, "dump", file);
        source.finish();
        if (dumped != 0) {
            return;
        }
        pass(time.dividedBy(3));
        // A structure that did not exist is not in the dump, and stays.
        Set<Subject<?>> missed = subjects.stream().filter(subject -> subject.upheavals.stream()
                .anyMatch(upheaval -> upheaval.span.begin < source.end())).collect(Collectors.toSet());
        Upheaval _ = shake("a restore of what may not be in the dump", source, missed::contains);
        Upheaval restore = shake("a restore", source, subject -> !missed.contains(subject));
        if (hastily(random, "restore", file, "--replace") == 0) {
            restore.complete();
        }
    }

    private void copyAndRestore(Duration time) throws IOException {
        Span source = new Span();
        stop(site.nodes, false, Duration.ZERO);
        source.finish();
        for (Node node : site.nodes) {
            Site.copy(node.directory, Path.of(node.directory + ".copy"));
        }
        site.nodes.forEach(Node::heal);
        site.startAll(_ -> true);
        site.awaitMembers(observer, _ -> true);
        pass(time.plusSeconds(1));
        Upheaval restore = shake("the restore of directories", source, subject -> subject.replicas > 0);
        stop(site.nodes, false, Duration.ZERO);
        for (Node node : site.nodes) {
            Site.copy(Path.of(node.directory + ".copy"), node.directory);
        }
        restore.complete();
    }

    private void destroy(Subject<?> subject) {
        if (!(subject instanceof LockSubject)) {
            Upheaval destruction = shake("a destroy", null, subject::equals);
            if (site.run("destroy", subject.name) == 0) {
                destruction.complete();
            }
        }
    }

    /// A node of another cluster takes over the address, as after a mistake in DNS. No client or command may write to it.
    private void stranger(Node node, Duration time) throws IOException {
        stop(List.of(node), true, Duration.ZERO);
        try (Site theirs = new Site(site.deployment, Files.createDirectory(site.root.resolve("other-" + files.incrementAndGet())), diary)) {
            Node unused = theirs.nodes.set(node.number, node.successor(theirs.root.resolve("node")));
            unused.close();
            List<Subject<?>> twins = twinMaker.get();
            new Operator(theirs, twins, twinMaker, diary).mend();
            Subject.User owner = new Subject.User(0, theirs.connect(), false, new SplittableRandom(0));
            twins.forEach(twin -> twin.checkAll(owner));
            node.heal();
            pass(time.plusSeconds(1));
            node.cut();
            twins.forEach(twin -> twin.checkAll(owner));
        }
    }

    /// The application's virtual threads compute, and never yield.
    private static void occupyCarriers(Duration time) {
        long end = Span.now() + time.toNanos();
        IntStream.range(0, Runtime.getRuntime().availableProcessors()).mapToObj(_ -> Thread.startVirtualThread(() -> {
            while (Span.now() < end) {
                Thread.onSpinWait();
            }
        })).toList().forEach(Uninterruptibles::joinUninterruptibly);
    }

    /// The application cancels requests.
    private void interruptUsers(RandomGenerator random, Duration time) {
        for (long end = Span.now() + time.toNanos(); Span.now() < end; pass(Duration.ofMillis(random.nextInt(10)))) {
            Plan.pick(Plan.pick(subjects, random).threads, random).interrupt();
        }
    }

    /// Another application writes until it is refused, or for a few seconds.
    private void fill(RandomGenerator random, Duration time) {
        hasBallast = true;
        int replicas = site.deployment.isDurable() ? random.nextInt(Math.min(3, site.nodes.size()) + 1) : 0;
        byte[] value = new byte[Plan.pick(List.of(10, 3000, 530_000), random)];
        int batch = Math.clamp(500_000 / value.length, 1, 1000);
        String name = BALLAST + files.incrementAndGet();
        try (Leasehold other = site.connect()) {
            Consumer<Integer> add;
            if (random.nextBoolean()) {
                WorkQueueBuilder<byte[]> builder = other.workQueue(name, Codec.BYTES);
                RemoteWorkQueue<byte[]> jobs = (replicas > 0 ? builder.replicas(replicas) : builder).open();
                add = _ -> jobs.addAll(Collections.nCopies(batch, value));
            } else {
                MapBuilder<Integer, byte[]> builder = other.map(name, Codec.INT, Codec.BYTES).timeout(Duration.ofSeconds(3));
                builder = random.nextBoolean() ? builder.timeToLive(Duration.ofHours(1)).events() : builder;
                Map<Integer, byte[]> map = (replicas > 0 ? builder.replicas(replicas) : builder).open();
                add = from -> map.putAll(Maps.toMap(IntStream.range(from, from + batch).iterator(), _ -> value));
            }
            Stopwatch watch = Stopwatch.createStarted();
            for (int from = 0; watch.elapsed().toSeconds() < 8; from += batch) {
                add.accept(from);
            }
        } catch (LeaseException e) {
            diary.accept("the filling with " + value.length + " bytes and " + replicas + " replicas ends: " + e);
        }
        pass(time);
    }

    /// Ends all faults, and makes the cluster whole.
    void mend() throws IOException {
        for (Node node : site.nodes) {
            node.heal();
            if (node.hasEnded() && !site.leaving.contains(node)) {
                throw new AssertionError("node " + node.number + " has died");
            }
        }
        if (site.deployment.isDurable()) {
            mendDurable();
        } else {
            gone.forEach(node -> node.stop(false));
            if ((site.startAll(_ -> true) || !site.leaving.isEmpty()) && site.nodes.size() > 1) {
                site.insist("rebalance");
            }
        }
        gone.clear();
        site.leaving.clear();
        if (hasBallast) {
            Await.until(Site.HANG, "the ballast is destroyed", () -> tryDestroy(found -> found.name().startsWith(BALLAST)));
            hasBallast = false;
        }
        open.forEach(Upheaval::end);
        open.clear();
    }

    private void mendDurable() throws IOException {
        site.startAll(node -> !site.leaving.contains(node));
        for (Node node : Sets.difference(site.leaving, gone)) {
            try {
                site.startAll(node::equals);
            } catch (CompletionException e) {
                diary.accept("node " + node.number + ", which may have left, does not start: " + e);
            }
        }
        site.awaitMembers(observer, node -> !site.leaving.contains(node));
        // An operator finishes a removal that has begun.
        for (Node node : site.leaving) {
            if (!gone.contains(node) && !isActive(node)) {
                loseVolatile("the end of the removal of node " + node.number);
                site.insist("members", "remove", node.number);
                gone.add(node);
            }
        }
        for (Node node : gone) {
            node.stop(false);
            Site.delete(node.directory);
            site.insist("members", "add", node.number, node.address());
            site.startAll(node::equals);
        }
        site.awaitMembers(observer, _ -> true);
        if (!site.leaving.isEmpty()) {
            site.insist("rebalance");
        }
    }

    private boolean isActive(Node node) {
        AtomicBoolean isActive = new AtomicBoolean();
        Await.until(Site.HANG, "the members are known", () -> {
            try {
                isActive.set(observer.members().list().stream()
                        .anyMatch(member -> member.node() == node.number && member.state() == Members.State.ACTIVE));
                return true;
            } catch (LeaseException _) {
                return false;
            }
        });
        return isActive.get();
    }

    /// Destroys all structures, and waits until the nodes have their memory back.
    void destroyAll() {
        Await.until(Site.HANG, "all is destroyed", () -> tryDestroy(found -> found.kind() != StructureInfo.Kind.LOCK));
        AtomicReference<List<NodeUsage>> last = new AtomicReference<>(List.of());
        if (!Await.holdsWithin(Site.HANG, () -> {
            pass(Duration.ofMillis(200));
            List<NodeUsage> usage = observer.session().successor(Site.HANG).usage();
            last.set(usage);
            return usage.stream().allMatch(node -> node.memoryBytes() - node.freeBytes() < USED_BYTES_MAX);
        })) {
            throw new AssertionError("memory stays in use after all is destroyed: " + last);
        }
    }

    private boolean tryDestroy(Predicate<StructureInfo> isUnwanted) {
        try {
            observer.list().stream().filter(isUnwanted).forEach(observer::destroy);
            return true;
        } catch (LeaseException e) {
            diary.accept("a structure stays for now: " + e);
            pass(Duration.ofSeconds(1));
            return false;
        }
    }
}
