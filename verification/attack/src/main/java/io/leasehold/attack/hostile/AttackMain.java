package io.leasehold.attack.hostile;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rig.Child;
import io.leasehold.testkit.Await;
import io.leasehold.testkit.Mutation;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// The program `bin/leasehold attack`: hostile clients against a node in a process of its own, beside an honest client in another.
@Command(name = "bin/leasehold attack", sortOptions = false, mixinStandardHelpOptions = true,
        description = "Has hostile clients attack a memory node, beside an honest one, and reports what came of it.",
        exitCodeListHeading = "Exit status:%n",
        exitCodeList = {"0:nothing was let in, nobody crashed, nothing was left, and the honest client kept half its speed",
            "1:something of that is not so", "2:the command line is wrong"})
public final class AttackMain implements Callable<Integer> {
    private static final double SLOWDOWN_MAX = 2;
    private static final Duration START = Duration.ofMinutes(3);
    /// The node's loopback pair, and the honest client's control, data and spare queue pairs.
    private static final int QUEUE_PAIRS = 2 + 2 + SessionOptions.defaults().spareQueuePairs();
    /// The speed is taken so many times with an attack and without one, in turns: a machine is not equally quick all the time.
    private static final int TURNS = 3;

    @Option(names = "--seconds", defaultValue = "8", description = "how long each of the attacks takes (${DEFAULT-VALUE})")
    private double seconds;

    @Option(names = "--seed", defaultValue = "0", description = "what chance begins with; 0 for another each time")
    private long seed;

    @Option(names = "--planted", defaultValue = "NONE",
            description = "how the node's device lies, to see that it is noticed: ${COMPLETION-CANDIDATES}")
    private Mutation planted = Mutation.NONE;

    @Option(names = "--without-policy", description = "let the intruders call everything, to see that it is noticed")
    private boolean withoutPolicy;

    @Option(names = "--only", split = ",", description = "only these attacks: ${COMPLETION-CANDIDATES}")
    private List<Attack> only = List.of(Attack.values());

    @Option(names = "--any-speed", description = "do not judge the honest client's speed: for a machine that is busy with other things")
    private boolean anySpeed;

    private final PrintStream out;
    private final Timeouts timeouts;
    private final Map<Attack, Double> speeds = new EnumMap<>(Attack.class);

    AttackMain(PrintStream out, Timeouts timeouts) {
        this.out = out;
        this.timeouts = timeouts;
    }

    /// Runs it.
    public static void main(String[] arguments) {
        AttackMain attack = new AttackMain(System.out, Timeouts.COMMAND);
        System.exit(new CommandLine(attack).setCaseInsensitiveEnumValuesAllowed(true).execute(arguments));
    }

    @Override
    public Integer call() throws IOException {
        long chosen = seed == 0 ? new SplittableRandom().nextLong(1_000_000_000) : seed;
        out.printf("attacking a node for %.0f s a kind, seed %d%n", seconds, chosen);
        if (!anySpeed) {
            out.println("""
                    The node and an honest client have one processor, the attackers the others. Each attack goes on for a while before it
                    counts, since the node's JVM compiles what it has not done before; then the client's speed is compared in turns with
                    that while nobody attacks.""");
        }
        Map<Boolean, List<Attack>> byStreams = only.stream().collect(Collectors.partitioningBy(Attack::needsStreams));
        String term = timeouts.session().toString();
        Path data = Files.createTempDirectory("leasehold-attack");
        try {
            return Math.max(besiege(byStreams.get(false), chosen, HonestMain.class, VictimMain.class, planted.name(), term),
                    besiege(byStreams.get(true), chosen, HonestCallerMain.class, DurableVictimMain.class, data.toString(), term,
                            Boolean.toString(withoutPolicy)));
        } finally {
            MoreFiles.deleteRecursively(data, RecursiveDeleteOption.ALLOW_INSECURE);
        }
    }

    private int besiege(List<Attack> attacks, long chosen, Class<?> client, Class<?> server, String... arguments) throws IOException {
        if (attacks.isEmpty()) {
            return 0;
        }
        // The attackers stand for other machines: they get a processor of their own, if there are two.
        try (Child victim = FirstProcessor.start(server, !anySpeed, arguments)) {
            EndpointAddress node = EndpointAddress.parse(victim.readLine());
            try (Child honest = FirstProcessor.start(client, !anySpeed, node.toString())) {
                if (!anySpeed) {
                    FirstProcessor.leaveTheirProcessor();
                }
                return attack(attacks, new SplittableRandom(chosen), node, victim, honest);
            }
        }
    }

    private int attack(List<Attack> attacks, SplittableRandom chance, EndpointAddress node, Child victim, Child honest) {
        speeds.clear();
        out.printf("%n%-34s %10s  %s%n", "attack", "tries", anySpeed ? "" : "speed of an honest session");
        Await.until(START, "the honest client works", () -> Long.parseLong(honest.ask("")) > 0);
        Await.until(START, "the honest client has its spare queue pairs",
                () -> attacks.getFirst().needsStreams() || victim.ask("").endsWith(" " + QUEUE_PAIRS + " queue pairs"));
        String before = victim.ask("");
        FirstProcessor processor = new FirstProcessor(List.of(victim.process(), honest.process()));
        boolean lives = true;
        Siege siege = new Siege(node, timeouts);
        try (siege) {
            for (Attack attack : anySpeed ? List.<Attack>of() : attacks) {
                lives &= run(attack, siege, chance.split(), duration(0.5));
            }
            for (Attack attack : attacks) {
                lives &= anySpeed ? run(attack, siege, chance.split(), duration(1))
                        : compare(attack, siege, chance.split(), honest, processor);
                out.printf("%-34s %,10d  %s%n", attack.title(), siege.tries(attack),
                        lives ? anySpeed ? "" : String.format(Locale.ROOT, "%.2f", speeds.get(attack)) : "hangs");
            }
        }
        String[] after = {before};
        boolean clean = Await.holdsWithin(timeouts.cleanup(), () -> {
            after[0] = victim.ask("");
            // Without the honest client the counts never return to what they were.
            return after[0].equals(before) || !honest.isAlive();
        }) && after[0].equals(before);
        return report(siege, lives && victim.isAlive() && honest.isAlive(), clean ? "0" : after[0] + "; and before " + before);
    }

    private Duration duration(double part) {
        return Duration.ofMillis((long) (1000 * seconds * part));
    }

    /// Attacks in turns, and notes how much slower the honest client was meanwhile.
    private boolean compare(Attack attack, Siege siege, SplittableRandom chance, Child honest, FirstProcessor processor) {
        double[] ratios = new double[TURNS];
        boolean lives = true;
        for (int i = 0; i < TURNS; i++) {
            double alone = speed(honest, processor, () -> Await.holdsWithin(duration(0.5 / TURNS), () -> false));
            boolean[] ends = new boolean[1];
            ratios[i] = speed(honest, processor, () -> ends[0] = run(attack, siege, chance, duration(1.0 / TURNS))) / alone;
            lives &= ends[0];
        }
        Arrays.sort(ratios);
        speeds.put(attack, ratios[TURNS / 2]);
        return lives;
    }

    /// Attacks for a while.
    ///
    /// @return whether it came to an end
    private boolean run(Attack attack, Siege siege, SplittableRandom chance, Duration time) {
        Thread attacker = Thread.ofPlatform().daemon().name("attacker").start(() -> {
            long end = System.nanoTime() + time.toNanos();
            do {
                try {
                    attack.round(siege, chance);
                } catch (IOException | RuntimeException e) {
                    siege.failed(attack, e);
                }
            } while (System.nanoTime() - end < 0);
        });
        return Await.holdsWithin(time.plus(timeouts.cleanup()), () -> !attacker.isAlive());
    }

    /// Rounds a second of their processor's time while `meanwhile` runs.
    private static double speed(Child honest, FirstProcessor processor, Runnable meanwhile) {
        long start = processor.nanos();
        long before = Long.parseLong(honest.ask(""));
        meanwhile.run();
        return (Long.parseLong(honest.ask("")) - before) * 1e9 / (processor.nanos() - start);
    }

    private int report(Siege siege, boolean lives, String leaks) {
        double slowdown = anySpeed ? 0 : 1 / speeds.values().stream().min(Double::compare).orElseThrow();
        siege.breaches().forEach(breach -> out.println("! " + breach));
        out.printf("%naccesses outside a lease %d, crashes and hangs %d, honest newcomers turned away %d%n", siege.letIn(),
                lives ? 0 : 1, siege.turnedAway());
        if (!anySpeed) {
            out.printf("an honest session is slower by %.2f times at most (limit %.1f)%n", slowdown, SLOWDOWN_MAX);
        }
        out.println("leaks " + leaks);
        boolean good = siege.breaches().isEmpty() && lives && leaks.equals("0") && (anySpeed || slowdown <= SLOWDOWN_MAX);
        out.println(good ? "the node held" : "THE NODE DID NOT HOLD");
        return good ? 0 : 1;
    }
}
