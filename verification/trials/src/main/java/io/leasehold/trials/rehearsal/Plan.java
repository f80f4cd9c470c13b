package io.leasehold.trials.rehearsal;

import io.leasehold.rdma.Link;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// All that a seed has drawn. Most plans use few kinds and actions, since a run with all would spend its time in outages.
///
/// @param scenes run one after the other, and the actions of a scene at once
record Plan(long seed, Deployment deployment, List<Structure> structures, List<List<Step>> scenes) {
    /// Of each structure. The odd ones are of the new release, and have the second client.
    static final int USERS = 4;

    /// @param hasProcesses whether the nodes run in JVMs of their own, with a small Java heap
    record Deployment(int nodes, boolean isDurable, boolean hasProcesses, Link link, int mebibytes) {
        @Override
        public String toString() {
            return nodes + (isDurable ? " durable" : " volatile") + (hasProcesses ? " processes" : " nodes")
                    + " of " + mebibytes + " MiB by " + link;
        }
    }

    /// @param seed draws its options, and what its users do
    record Structure(Kind kind, String name, int replicas, long seed) {
        @Override
        public String toString() {
            return name;
        }
    }

    /// @param seed draws its details
    record Step(Action action, long seed) {
        @Override
        public String toString() {
            return action.toString();
        }
    }

    static Plan draw(long seed) {
        RandomGenerator random = new SplittableRandom(seed);
        Deployment deployment = new Deployment(pick(List.of(1, 2, 3, 3, 3, 4), random), random.nextBoolean(), random.nextInt(10) == 0,
                random.nextInt(4) == 0 ? Link.SHARED_MEMORY : Link.TCP, pick(List.of(32, 64), random));
        List<Kind> kinds = Stream.concat(Stream.of(Kind.MAP, Kind.MAP, Kind.CACHE, Kind.QUEUE, Kind.WORK_QUEUE), Stream.of(Kind.values()))
                .filter(kind -> deployment.isDurable || !kind.needsReplicas()).toList();
        List<Structure> structures = IntStream.range(0, random.nextInt(1, 5)).mapToObj(number -> {
            Kind kind = pick(kinds, random);
            boolean isReplicated = deployment.isDurable && kind != Kind.CACHE && (kind.needsReplicas() || random.nextInt(4) > 0);
            return new Structure(kind, kind + "-" + number, isReplicated ? random.nextInt(1, Math.min(3, deployment.nodes) + 1) : 0,
                    random.nextLong());
        }).toList();
        List<Action> actions = Stream.of(Action.values()).filter(action -> action.suits(deployment)).toList();
        List<List<Step>> scenes = Stream.generate(() -> drawScene(actions, random)).limit(random.nextInt(2, 5)).toList();
        return new Plan(seed, deployment, structures, scenes);
    }

    private static List<Step> drawScene(List<Action> actions, RandomGenerator random) {
        Step first = new Step(pick(actions, random), random.nextLong());
        Step second = new Step(random.nextInt(4) == 0 ? first.action : pick(actions, random), random.nextLong());
        return random.nextBoolean() && first.action.goesWith(second.action) ? List.of(first, second) : List.of(first);
    }

    static <T> T pick(List<T> choices, RandomGenerator random) {
        return choices.get(random.nextInt(choices.size()));
    }

    /// The plans that lack one structure, one scene or one step.
    Stream<Plan> shorter() {
        Stream<Plan> fewerStructures = structures.stream().filter(_ -> structures.size() > 1)
                .map(structure -> new Plan(seed, deployment, without(structures, structure), scenes));
        Stream<Plan> fewerSteps = scenes.reversed().stream().flatMap(List::stream).map(step -> new Plan(seed, deployment, structures,
                scenes.stream().map(scene -> without(scene, step)).filter(scene -> !scene.isEmpty()).toList()));
        return Stream.concat(fewerStructures, fewerSteps);
    }

    private static <T> List<T> without(List<T> all, T one) {
        return all.stream().filter(other -> !other.equals(one)).toList();
    }

    @Override
    public String toString() {
        return "seed " + seed + ": " + deployment + ", " + structures + ", " + scenes;
    }
}
