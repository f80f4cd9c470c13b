package io.leasehold.trials.rehearsal;

import com.google.common.collect.Lists;
import io.leasehold.structures.Leasehold;
import io.leasehold.trials.driver.Journal;
import io.leasehold.trials.replicated.Mutant;
import io.leasehold.trials.replicated.ReplicatedTorture;
import io.leasehold.trials.replicated.Strike;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;

/// The nodes, the strikes and the checks of the replicated torture, with a rehearsal's application beside that one's own clients.
final class TorturedNodes implements Environment {
    private static final int CLIENTS = 4;

    private final ReplicatedTorture torture;
    private final Upheavals upheavals;

    TorturedNodes(Plan plan, Path root, Upheavals upheavals, Journal journal) throws IOException {
        this.upheavals = upheavals;
        Set<Strike> strikes = plan.scenes().stream().flatMap(List::stream).map(TorturedNodes::strikeOf).collect(Collectors.toSet());
        torture = new ReplicatedTorture(new ReplicatedTorture.Plan(plan.deployment().nodes(), Math.max(1, plan.scenes().size()), CLIENTS,
                plan.seed(), Mutant.NONE, strikes.isEmpty() ? Set.of(Strike.SYNC_SLOW) : strikes), root, journal, _ -> { });
    }

    private static Strike strikeOf(Plan.Step step) {
        List<String> names = switch (step.action()) {
            case BAD_DISK -> List.of("disk");
            case POWER_LOSS -> List.of("power");
            default -> List.of("leader-cut-one-way", "follower-cut-one-way");
        };
        return Plan.pick(List.copyOf(Strike.named(names)), new SplittableRandom(step.seed()));
    }

    @Override
    public Leasehold connect(int number) {
        return torture.connect();
    }

    @Override
    public Leasehold connectAsOperator() {
        return torture.connect();
    }

    @Override
    public void begin() throws IOException {
        torture.begin();
    }

    @Override
    public void carryOut(Plan.Step step) throws IOException, InterruptedException {
        if (step.action() != Action.ONE_WAY_CUT) {
            upheavals.loseVolatile(strikeOf(step).toString());
        }
        torture.carryOut(strikeOf(step));
    }

    @Override
    public void recover(List<Plan.Step> scene) throws IOException {
        torture.recover(Lists.transform(scene, TorturedNodes::strikeOf));
    }

    @Override
    public void end() {
        torture.end();
    }

    @Override
    public void close() {
        torture.close();
    }
}
