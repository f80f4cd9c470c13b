package io.leasehold.trials;

import io.leasehold.rdma.Link;
import io.leasehold.rig.Child;
import io.leasehold.rig.TestNode;
import io.leasehold.testkit.Await;
import io.leasehold.trials.driver.CallHistory;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Kills and stops processes that work on the same structures, at random moments, and looks whether anybody else notices.
///
/// Clients are killed, or stopped for up to twice the time that a lease and a session last; so is their node. A bout is as many
/// rounds as one history can hold: then the clients rest, what they did is judged, and the node must have nothing left of it. The seed
/// chooses who is struck, how, and after which pause; what that process is doing then is up to the machine.
final class Torture implements AutoCloseable {
    /// The term of a structure's leases. No survivor may have to wait longer for the right of one who was struck and for what that one had
    /// begun.
    static final Duration LEASE = Duration.ofSeconds(1);
    private static final Duration SESSION_TERM = Duration.ofSeconds(1);
    static final int ROUNDS_A_BOUT = 50;
    static final int CLIENTS_MIN = 4;
    static final int CLIENTS_MAX = 100;
    private static final int SURVIVORS_MIN = 2;
    /// So many are struck before all survivors have gone on, at most: the second may have taken over from the first.
    private static final int STRUCK_TOGETHER = 2;
    private static final int NODE_MEBIBYTES = 512;
    private static final int PAUSE_MILLIS_MAX = 250;
    private static final int HURRY_MILLIS_MAX = 50;
    /// In a hundred.
    private static final int KILLS = 30;
    /// For a machine that has other things to do.
    private static final Duration PATIENCE = Duration.ofSeconds(120);

    private final Plan plan;
    private final Consumer<String> progress;
    private final Random random;
    private final Findings findings;
    private final Disturbances disturbances = new Disturbances();
    private final List<Member> crew = new ArrayList<>();
    private final CallHistory history = new CallHistory(System::nanoTime, _ -> { });
    private @Nullable Node node;
    private int bout;

    /// What is to be done.
    ///
    /// @param rounds how many processes are struck
    /// @param roundsPerBout after how many rounds the history is checked
    /// @param clients how many there are; more of them make it quicker, as far as the machine carries them
    /// @param seed chooses who is struck, how, and when
    /// @param fault what is wrong on purpose
    /// @param stallMax how long a survivor may be blocked for each client that was killed or paused
    /// @param redeliveryTimeout how long the judge waits for missing jobs before it counts them as lost
    record Plan(int rounds, int roundsPerBout, int clients, long seed, Fault fault, Duration stallMax, Duration redeliveryTimeout) {
        Plan {
            if (rounds < 1) {
                throw new IllegalArgumentException("rounds " + rounds + " is less than 1");
            }
            if (clients < CLIENTS_MIN || clients > CLIENTS_MAX) {
                throw new IllegalArgumentException("clients " + clients + " is outside " + CLIENTS_MIN + " to " + CLIENTS_MAX);
            }
        }
    }

    /// The node's process, and what it had in use when nobody had come yet.
    private record Node(Child child, String address, String atFirst) {
        static Node start() {
            TestNode only = TrialNodeMain.start(NODE_MEBIBYTES, SESSION_TERM).node(0);
            return new Node(only.child(), only.endpoint().toString(), only.child().ask(""));
        }

        String inUse() {
            return child.ask("");
        }
    }

    /// @param progress is told how far it has come, from time to time
    Torture(Plan plan, Consumer<String> progress) {
        this.plan = plan;
        this.progress = progress;
        random = new Random(plan.seed);
        findings = new Findings(plan.seed);
    }

    Findings run() throws IOException, InterruptedException {
        while (findings.rounds < plan.rounds && findings.complaints().isEmpty()) {
            Node now = node == null ? Node.start() : node;
            node = now;
            bout++;
            history.clear();
            bout(now, Math.min(plan.roundsPerBout, plan.rounds - findings.rounds));
            progress.accept(findings.progress(plan.rounds));
        }
        return findings;
    }

    private void bout(Node now, int count) throws IOException, InterruptedException {
        crew.forEach(member -> member.work(now.address, bout));
        while (crew.size() < plan.clients) {
            // Two at a time: more would hold up each other, and their sessions would end before they have begun.
            Link link = crew.size() % 2 == 0 ? Link.TCP : Link.SHARED_MEMORY;
            Member next = new Member(crew.size(), link, plan.fault, disturbances, history);
            crew.add(next);
            next.work(now.address, bout);
            await("clients work", () -> crew.stream().filter(member -> !member.isAtWork()).count() < 2);
        }
        await("all clients work", () -> crew.stream().allMatch(Member::isAtWork));
        progress.accept("bout " + bout + ": " + crew.size() + " clients work");
        // Of two bouts one has its node stopped on the way, and the other has it killed in the end.
        boolean killsNode = bout % 2 == 0;
        int stopsNodeAt = killsNode ? -1 : random.nextInt(count);
        for (int i = 0; i < count; i++) {
            pause();
            findings.rounds++;
            if (killsNode && i == count - 1) {
                now.child.kill();
                node = null;
                findings.nodesKilled++;
            } else if (i == stopsNodeAt) {
                stop(now.child, Disturbances.NODE);
                await("the node goes on", () -> !now.child.isPaused());
                disturbances.end(Disturbances.NODE);
                findings.nodesStopped++;
            } else {
                strike(now);
            }
        }
        rest();
        disturbances.overcome();
        judge(node);
    }

    private void pause() throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(random.nextInt(PAUSE_MILLIS_MAX));
    }

    private void strike(Node now) throws IOException, InterruptedException {
        if (disturbances.struck() == STRUCK_TOGETHER || random.nextBoolean()) {
            letSurvivorsGoOn();
        }
        await("there are clients to strike, and survivors", () -> atWork().size() > SURVIVORS_MIN);
        replaceFallen(now);
        List<Member> able = atWork();
        Member victim = able.get(random.nextInt(able.size()));
        victim.child().tell("hurry");
        TimeUnit.MILLISECONDS.sleep(5 + random.nextInt(HURRY_MILLIS_MAX));
        disturbances.strike();
        if (random.nextInt(100) < KILLS) {
            victim.child().kill();
            findings.killed(victim.link());
            replace(victim, now);
        } else {
            stop(victim.child(), crew.indexOf(victim));
            findings.stopped(victim.link());
        }
    }

    private void letSurvivorsGoOn() {
        long nanos = System.nanoTime();
        await("all survivors go on", () -> atWork().stream().allMatch(member -> member.diary().hasGoneOnSince(nanos)));
        disturbances.overcome();
    }

    /// For any time up to twice that of a lease and of a session, or, as often, for a little more: some are back in time, some are not.
    private void stop(Child child, int process) throws IOException {
        if (plan.fault != Fault.STALL) {
            disturbances.begin(process);
        }
        Duration longer = LEASE.compareTo(SESSION_TERM) > 0 ? LEASE : SESSION_TERM;
        long twice = longer.multipliedBy(2).toMillis();
        child.pause(Duration.ofMillis(random.nextBoolean() ? twice + random.nextInt(200) : 1 + random.nextInt((int) twice)));
    }

    /// Who can be struck; notes who can go on again.
    private List<Member> atWork() {
        for (int i = 0; i < crew.size(); i++) {
            if (!crew.get(i).child().isPaused()) {
                disturbances.end(i);
            }
        }
        return crew.stream().filter(Member::isAtWork).toList();
    }

    private void replace(Member dead, Node now) throws IOException, InterruptedException {
        take(dead.diary());
        dead.replace();
        dead.work(now.address, bout);
    }

    /// Nobody may die whom nobody killed.
    private void replaceFallen(Node now) throws IOException, InterruptedException {
        for (Member member : crew) {
            if (!member.child().isAlive()) {
                findings.complain("died by itself: " + member);
                replace(member, now);
            }
        }
    }

    private void rest() throws IOException, InterruptedException {
        await("nobody is stopped", () -> crew.stream().noneMatch(member -> member.child().isPaused()));
        crew.forEach(Member::rest);
        for (Member member : crew) {
            if (!Await.holdsWithin(PATIENCE, () -> member.diary().rests() || !member.child().isAlive())) {
                member.child().dump();
                findings.complain("hangs, see its threads above: " + member);
            } else if (!member.child().isAlive()) {
                findings.complain("died by itself: " + member);
            }
        }
    }

    private void take(Diary diary) {
        findings.longestStallNanos = Math.max(findings.longestStallNanos, diary.longestStallNanos());
    }

    /// @param left the node, if it is still there
    private void judge(@Nullable Node left) throws InterruptedException {
        crew.forEach(member -> take(member.diary()));
        findings.answers += history.operations().stream().filter(operation -> !operation.isPending()).count();
        Judge judge = new Judge(history);
        if (left != null) {
            try (Tools tools = Tools.open(left.address, Link.TCP, bout)) {
                judge.readRest(tools, plan.redeliveryTimeout);
            }
            if (plan.fault != Fault.LEAK) {
                Tools.destroy(left.address, bout);
            }
            if (!Await.holdsWithin(PATIENCE, () -> left.inUse().equals(left.atFirst))) {
                findings.leaks++;
                findings.complain("left at the node:\n  " + left.inUse() + "\nat first there were:\n  " + left.atFirst);
            }
        }
        findings.lost += judge.judge(left != null, findings::complain);
        if (findings.longestStallNanos > plan.stallMax.toNanos()) {
            findings.complain("a survivor waited for longer than a lease lasts");
        }
    }

    private static void await(String what, BooleanSupplier condition) {
        Await.until(PATIENCE, what, condition);
    }

    @Override
    public void close() {
        crew.forEach(Member::close);
        if (node != null) {
            node.child.close();
        }
    }
}
