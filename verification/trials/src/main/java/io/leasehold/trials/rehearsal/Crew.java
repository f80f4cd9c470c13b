package io.leasehold.trials.rehearsal;

import io.leasehold.rdma.Link;
import io.leasehold.rig.Child;
import io.leasehold.testkit.Await;
import io.leasehold.trials.driver.Fault;
import io.leasehold.trials.rehearsal.DoomedClientMain.Order;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/// The client processes of the torture and the soak, which share the application's structures on a single node. The even ones use TCP and
/// the odd ones shared memory. A new process takes the place of one that is killed. Thread-safe.
final class Crew implements AutoCloseable {
    private static final int SURVIVORS_MIN = 2;
    /// For each structure, since there are more processes than processors.
    private static final long PACE_NANOS = 60_000_000;
    /// Only a hang takes this long, even on a busy machine.
    private static final Duration HANG = Duration.ofMinutes(2);

    final Waits waits = new Waits(Span::now);
    final List<RehearsedHistory> subjects;
    final Repairs repairs;
    final Terms terms;
    private final List<DoomedClient> clients = new ArrayList<>();
    private final Site site;
    private final SplittableRandom seeds;
    private Runnable lastCheck = () -> { };
    /// The lower ones are those of the application and its last reader.
    private int nextNumber = Plan.USERS + 2;
    private int bout;
    private long dueNanos;

    /// @param interval the least mean time from one step to the next
    /// @param killsNode whether a scene does that
    /// @param audit comes before the first client, and returns the check of what the node holds in the end, while the crew rests
    record Terms(int clients, Duration sessionTerm, Duration interval, boolean killsNode, Fault fault, Function<Crew, Runnable> audit) {
        static final Terms NONE = new Terms(0, Duration.ZERO, Duration.ZERO, false, Fault.NONE, _ -> () -> { });
    }

    Crew(Site site, Repairs repairs, List<RehearsedHistory> subjects, long seed) {
        this.site = site;
        this.repairs = repairs;
        this.subjects = subjects;
        terms = site.deployment.crew();
        seeds = new SplittableRandom(seed);
    }

    Child node() {
        return site.nodes.getFirst().child();
    }

    synchronized void start() throws IOException {
        lastCheck = terms.audit.apply(this);
        while (clients.size() < terms.clients) {
            clients.add(launch(clients.size()));
            // More than two would hold each other up, and their sessions would end before they have begun.
            await("clients work", () -> clients.size() - atWork().size() < 2);
        }
        await("all clients work", () -> atWork().size() == clients.size());
        dueNanos = Span.now();
    }

    private DoomedClient launch(int place) throws IOException {
        DoomedClient client =
                new DoomedClient(site, nextNumber++, place % 2 == 0 ? Link.TCP : Link.SHARED_MEMORY, subjects, seeds.nextLong(), waits);
        if (terms.killsNode) {
            client.tell(Order.EXPECT_LOSS, 0);
        }
        client.tell(Order.WORK, bout);
        client.tell(Order.USE, PACE_NANOS * subjects.size());
        return client;
    }

    /// Those that can be struck. It also notes whose pause is over.
    private List<DoomedClient> atWork() {
        List<DoomedClient> running = clients.stream().filter(client -> !client.child.isPaused()).toList();
        running.forEach(client -> waits.resume(client.number));
        return running.stream().filter(client -> client.hasWorked).toList();
    }

    /// Kills a client amid its calls, or begins a pause that ends by itself, so that later strikes overlap with it. Returns a line for the
    /// journal.
    synchronized String strike(Action action, Duration time, RandomGenerator random) throws IOException {
        await("there is a client to strike, and survivors", () -> atWork().size() > SURVIVORS_MIN);
        DoomedClient victim = Plan.pick(atWork(), random);
        victim.tell(Order.HURRY, 0);
        Site.pass(Duration.ofMillis(random.nextInt(5, 55)));
        waits.strike();
        if (action == Action.KILL_CLIENT) {
            victim.kill();
            clients.set(clients.indexOf(victim), launch(clients.indexOf(victim)));
            return "client " + victim.number + " is killed";
        }
        if (terms.fault != Fault.STALL) {
            waits.pause(victim.number);
        }
        victim.child.pause(time);
        return "client " + victim.number + " is paused";
    }

    /// Waits until all survivors have gone on, and the next scene is due. One that takes longer does not prolong the run.
    synchronized void recover(List<Plan.Step> scene) {
        // Clients find a restarted node only after their backoff, which is no wait for another client.
        if (scene.getFirst().action() != Action.KILL) {
            waits.resume(Waits.NODE);
        }
        long now = Span.now();
        await("all survivors go on", () -> atWork().stream().allMatch(client -> waits.hasGoneOnSince(client.number, now)));
        waits.resume(Waits.NODE);
        waits.overcome();
        dueNanos += scene.stream().filter(step -> step.action() != Action.TAKE_STOCK).count() * terms.interval.toNanos();
        Site.pass(Duration.ofNanos(dueNanos - Span.now()));
    }

    /// Waits until the histories have all calls, and no client makes another. Their handles stay open.
    synchronized void rest() {
        await("all clients work", () -> atWork().size() == clients.size());
        clients.forEach(client -> client.tell(Order.REST, 0));
        await("all clients rest", () -> clients.stream().allMatch(client -> client.isResting));
    }

    /// Ends a bout, which is as much as one history can hold. The next begins with empty structures, and with the same handles.
    synchronized void takeStock() {
        rest();
        bout++;
        subjects.forEach(subject -> subject.endBout(repairs.observer));
        empty();
        subjects.forEach(subject -> subject.beginBout(bout));
        clients.forEach(client -> client.tell(Order.WORK, bout));
    }

    /// Removes all data of the application's structures, and destroys the short-lived ones that clients have abandoned.
    void empty() {
        subjects.forEach(subject -> subject.empty(repairs.observer));
        repairs.destroy(found -> found.name().startsWith(Neighbours.PREFIX));
    }

    synchronized void audit() {
        lastCheck.run();
    }

    private void await(String what, BooleanSupplier condition) {
        Await.until(HANG, what, () -> {
            clients.forEach(DoomedClient::requireLife);
            return condition.getAsBoolean();
        });
    }

    @Override
    public synchronized void close() {
        clients.forEach(client -> client.child.close());
    }
}
