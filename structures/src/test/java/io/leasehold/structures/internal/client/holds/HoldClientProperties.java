package io.leasehold.structures.internal.client.holds;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.structures.internal.node.holds.Holds;
import io.leasehold.structures.internal.protocol.holds.HoldRequest;
import io.leasehold.structures.internal.protocol.holds.HoldResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/// Has clients take locks through pauses, and through a network that loses, delays and repeats messages. While a message is in flight,
/// the others take further steps.
final class HoldClientProperties {
    private static final class User {
        final HoldClient client;
        final String name;
        HoldClaim claim;
        boolean isAttempting;
        boolean isHolding;

        User(HoldClient client, String name) {
            this.client = client;
            this.name = name;
            claim = client.claim(name);
        }

        void leave() {
            HoldClaim left = claim;
            boolean wasHolding = isHolding;
            claim = client.claim(name);
            isHolding = false;
            if (wasHolding) {
                left.end();
            } else {
                left.abandon();
            }
        }
    }

    private static final class Run {
        final SimulatedArbiter arbiter = new SimulatedArbiter();
        final List<User> users = Stream.generate(arbiter::client).limit(3)
                .flatMap(client -> Stream.of("a", "a", "b").map(name -> new User(client, name))).toList();
        final List<HoldRequest> late = new ArrayList<>();
        final Map<String, Long> tokens = new HashMap<>();
        final Random random;
        int depth;

        Run(long seed) {
            random = new Random(seed);
            arbiter.network = this::carry;
        }

        HoldResponse carry(HoldRequest request) {
            if (random.nextInt(4) == 0) {
                late.add(request);
            }
            travel(request);
            HoldResponse response = arbiter.serve(request);
            travel(request);
            return response;
        }

        /// A release may run under its client's lock, so nothing else happens meanwhile.
        void travel(HoldRequest request) {
            depth++;
            while (depth < 3 && !(request instanceof HoldRequest.Release) && random.nextBoolean()) {
                step();
            }
            depth--;
            if (random.nextInt(12) == 0) {
                throw NodeUnavailableException.of("lost", null);
            }
        }

        void attempt(User user, boolean waits) {
            HoldClaim claim = user.claim;
            user.isAttempting = true;
            try {
                user.isHolding = arbiter.attempt(claim, waits);
            } catch (NodeUnavailableException _) {
                // The claim stays in line.
            }
            user.isAttempting = false;
            if (user.isHolding) {
                assertThat(claim.token()).isGreaterThan(tokens.getOrDefault(user.name, 0L));
                tokens.put(user.name, claim.token());
                check(user);
            }
        }

        void check(User user) {
            if (user.isHolding && user.claim.isKept()) {
                assertThat(arbiter.holds.rowsOf(user.name).map(Holds.Row::token).findFirst()).contains(user.claim.token());
            }
        }

        void step() {
            User user = users.get(random.nextInt(users.size()));
            switch (random.nextInt(16)) {
                case 0 -> user.leave();
                case 1, 2 -> check(user);
                case 3, 4 -> arbiter.pause(random.nextInt(random.nextInt(8) == 0 ? 6000 : 400));
                case 5 -> {
                    if (!late.isEmpty()) {
                        arbiter.serve(late.remove(random.nextInt(late.size())));
                    }
                }
                case 6, 7 -> arbiter.answerWatch();
                case 8, 9, 10, 11 -> arbiter.runTask();
                default -> {
                    if (user.isHolding && random.nextBoolean()) {
                        user.leave();
                    } else if (!user.isHolding && !user.isAttempting) {
                        attempt(user, random.nextInt(4) != 0);
                    }
                }
            }
        }
    }

    @Property(tries = 1000)
    void whoeverReliesOnAHoldHasItAtTheArbiter_andOnceTheNetworkHealsAllGetTheirTurn(@ForAll long seed) {
        Run run = new Run(seed);
        for (int i = 0; i < 1000; i++) {
            run.step();
        }

        run.arbiter.network = run.arbiter::serve;
        List<User> waiting = new ArrayList<>(run.users);
        for (int round = 0; round < 100; round++) {
            for (User user : List.copyOf(waiting)) {
                if (!user.isHolding) {
                    run.attempt(user, true);
                }
                if (user.isHolding) {
                    user.leave();
                    waiting.remove(user);
                }
            }
            run.arbiter.run(200);
        }
        assertThat(waiting).isEmpty();
        assertThat(run.arbiter.holds.rows()).isEmpty();
        assertThat(run.arbiter.tasks).isEmpty();
        assertThat(run.arbiter.parked).isEmpty();
    }
}
