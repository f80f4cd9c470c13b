package io.leasehold.vertx;

import static io.leasehold.vertx.Instances.await;
import static io.leasehold.vertx.Instances.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.structures.RemoteElection;
import io.leasehold.testsupport.Relay;
import io.leasehold.vertx.Instances.Instance;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("system")
final class ExpelledVerticlesTest {
    private static final List<String> RUNNING = new CopyOnWriteArrayList<>();
    private static final List<String> STARTS = new CopyOnWriteArrayList<>();
    private static volatile Future<Void> mayStart = Future.succeededFuture();

    private final TestCluster nodes = TestCluster.inMemory(1).memory(256 << 20).startAll();
    private final Instances instances = new Instances();

    /// Notes its starts and stops under the name in its configuration.
    public static final class Noted extends AbstractVerticle {
        @Override
        public void start(Promise<Void> started) {
            STARTS.add(config().getString("name"));
            RUNNING.add(config().getString("name"));
            mayStart.onComplete(started);
        }

        @Override
        public void stop() {
            RUNNING.remove(config().getString("name"));
        }
    }

    @AfterEach
    void close() {
        try (nodes) {
            instances.close();
        } finally {
            mayStart = Future.succeededFuture();
            RUNNING.clear();
            STARTS.clear();
        }
    }

    private Instance start(String list, int quorum) {
        return instances.start(new LeaseholdClustering(instances.settings().put("nodes", list)),
                new VertxOptions().setHAEnabled(true).setQuorumSize(quorum));
    }

    private static String deploy(Instance on, String name) {
        return await(on.vertx().deployVerticle(Noted.class.getName(),
                new DeploymentOptions().setHa(true).setConfig(JsonObject.of("name", name))));
    }

    private static int countOn(Instance instance) {
        return instance.vertx().deploymentIDs().size();
    }

    /// A probe passes Vert.x's wait for a quorum, and the timer that follows it passes Vert.x's next look at what else waits.
    private static void settle(Instance... members) {
        until("all know all", () -> Stream.of(members).allMatch(one -> one.manager().getNodes().size() == members.length));
        for (Instance member : members) {
            await(member.vertx().undeploy(deploy(member, "probe")));
        }
        await(Future.all(Stream.of(members).map(member -> member.vertx().timer(1100)).toList()));
        STARTS.removeIf("probe"::equals);
    }

    private static void kill(Instance instance) {
        await(Future.future(instance.manager()::leave));
    }

    @Test
    void aVerticleThatWasTakenOverDoesNotStartAgain_andItsInstanceCanTakeOverLater() throws IOException {
        Relay relay = nodes.relay(0);
        Instance cut = start(relay.address(), 1);
        Instance other = start(nodes.list(), 1);
        deploy(cut, "a");

        relay.hold();
        until("it has moved", () -> countOn(cut) == 0 && countOn(other) == 1);
        relay.restore();
        settle(cut, other);

        assertThat(RUNNING).containsExactly("a");
        assertThat(STARTS).hasSize(2);
        kill(other);
        until("it has moved back", () -> countOn(cut) > 0);
        settle(cut);
        assertThat(countOn(cut)).isEqualTo(1);
    }

    @Test
    void anInstanceThatReturnsDuringTheTakeOverWaitsForIt() throws IOException {
        Relay relay = nodes.relay(0);
        Instance cut = start(relay.address(), 1);
        Instance other = start(nodes.list(), 1);
        deploy(cut, "a");
        Promise<Void> gate = Promise.promise();
        mayStart = gate.future();

        relay.hold();
        until("the take-over has begun", () -> countOn(cut) == 0 && STARTS.size() == 2);
        relay.restore();
        RemoteElection<String> election = nodes.connect().election("vertx/" + instances.name + "/members", Codec.UTF_8).open();
        until("it is back", () -> election.participants().contains(cut.id()));
        await(cut.vertx().timer(1500));
        gate.complete();
        settle(cut, other);

        assertThat(STARTS).containsExactly("a", "a");
        assertThat(countOn(other)).isEqualTo(1);
    }

    @Test
    void eachVerticleRunsOnceAfterAnOutageThatExpelsAll_andAfterALaterDeath() throws IOException {
        Relay early = nodes.relay(0);
        Relay late = nodes.relay(0);
        Instance a = start(early.address(), 1);
        Instance b = start(early.address(), 1);
        Instance c = start(late.address(), 1);
        deploy(a, "a");
        deploy(b, "b");
        deploy(c, "c");

        early.hold();
        late.hold();
        until("all are expelled", () -> RUNNING.isEmpty() && Stream.of(a, b, c).allMatch(one -> one.manager().getNodes().isEmpty()));
        early.restore();
        until("some run", () -> RUNNING.containsAll(List.of("a", "b")));
        late.restore();
        settle(a, b, c);

        assertThat(RUNNING).containsExactlyInAnyOrder("a", "b", "c");
        assertThat(STARTS).hasSize(6);
        kill(a);
        kill(b);
        until("the last has all", () -> countOn(c) >= 3);
        settle(c);
        assertThat(countOn(c)).isEqualTo(3);
    }

    @Test
    void eachVerticleRunsOnceAfterTheRestartOfAVolatileNode() {
        Instance a = start(nodes.list(), 1);
        Instance b = start(nodes.list(), 1);
        deploy(a, "a");
        deploy(b, "b");

        nodes.killAll();
        until("all are expelled", RUNNING::isEmpty);
        nodes.startAll();
        settle(a, b);

        assertThat(RUNNING).containsExactlyInAnyOrder("a", "b");
    }

    @Test
    void aVerticleThatHasWaitedForAQuorumIsTakenOverOnce_andEndsUpRunningOnce() throws IOException {
        Relay relay = nodes.relay(0);
        Instance cut = start(relay.address(), 2);
        Instance first = start(nodes.list(), 2);
        deploy(cut, "a");
        await(first.vertx().close());
        until("it has no quorum", RUNNING::isEmpty);
        Instance second = start(nodes.list(), 2);
        settle(cut, second);
        await(second.vertx().close());
        until("it has no quorum again", RUNNING::isEmpty);

        relay.hold();
        Instance third = start(nodes.list(), 2);
        Instance fourth = start(nodes.list(), 2);
        until("it has moved", () -> countOn(third) + countOn(fourth) > 0 && cut.manager().getNodes().isEmpty());
        relay.restore();
        settle(cut, third, fourth);

        until("it has undeployed what Vert.x had kept", () -> countOn(cut) == 0);
        assertThat(RUNNING).containsExactly("a");
    }
}
