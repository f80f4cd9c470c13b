package io.leasehold.vertx;

import com.google.common.collect.Sets;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/// The highly available verticles for which one instance answers. Not thread-safe.
///
/// Vert.x's own list will not do. If Vert.x undeploys a verticle for lack of a quorum, it deploys it again with the next quorum, whoever
/// runs it by then, and lists it once more each time. So an expelled instance undeploys its verticles before Vert.x can.
final class OwnVerticles {
    private static final String VERTICLES = "verticles";
    private static final String ID = "dep_id";
    private static final String NAME = "verticle_name";
    private static final String OPTIONS = "options";

    private final Vertx vertx;
    private final ClassLoader loader;
    private final List<Claim> claims = new ArrayList<>();
    /// What Vert.x has written last, and the deployments in it.
    private JsonObject written = new JsonObject();
    private Set<String> listed = Set.of();

    /// One verticle through all its deployments on this instance.
    private static final class Claim {
        JsonObject deployment;
        /// Whether the stored entry has it.
        boolean isShared;
        /// Whether this class has undeployed it, and has yet to deploy it again.
        boolean isStopped;
        /// Whether it belongs to another instance, although Vert.x will deploy it here.
        boolean isSurplus;

        Claim(JsonObject deployment) {
            this.deployment = deployment;
        }

        String id() {
            return deployment.getString(ID);
        }

        boolean isLike(JsonObject other) {
            return Objects.equals(deployment.getValue(NAME), other.getValue(NAME))
                    && Objects.equals(deployment.getValue(OPTIONS), other.getValue(OPTIONS));
        }
    }

    OwnVerticles(Vertx vertx, ClassLoader loader) {
        this.vertx = vertx;
        this.loader = loader;
    }

    /// Takes the entry that Vert.x writes for this instance.
    void onWritten(String entry) {
        written = new JsonObject(entry);
        List<JsonObject> all = written.getJsonArray(VERTICLES).stream().map(JsonObject.class::cast).toList();
        Set<String> before = listed;
        listed = all.stream().map(deployment -> deployment.getString(ID)).collect(Collectors.toSet());
        claims.removeIf(claim -> !claim.isStopped && before.contains(claim.id()) && !listed.contains(claim.id()));
        all.stream().filter(deployment -> !before.contains(deployment.getString(ID))).forEach(this::onDeployed);
    }

    /// An unlisted deployment has been undeployed, even if it is slow to stop.
    private Set<String> running() {
        return Sets.intersection(listed, vertx.deploymentIDs());
    }

    private void onDeployed(JsonObject deployment) {
        Set<String> running = running();
        for (Claim claim : claims) {
            if (!claim.isStopped && !running.contains(claim.id()) && claim.isLike(deployment)) {
                claim.deployment = deployment;
                if (claim.isSurplus) {
                    Future<?> _ = undeploy(claim);
                }
                return;
            }
        }
        claims.add(new Claim(deployment));
    }

    private Future<Void> undeploy(Claim claim) {
        String name = claim.deployment.getString(NAME);
        return vertx.undeploy(claim.id()).onFailure(e -> Offloaded.LOG.log(Level.WARNING, "cannot undeploy the verticle " + name, e));
    }

    /// The entry from which another instance would take over.
    String entry() {
        return written.copy().put(VERTICLES,
                new JsonArray(claims.stream().filter(claim -> !claim.isSurplus).map(claim -> claim.deployment).toList())).encode();
    }

    void onStored() {
        claims.forEach(claim -> claim.isShared = true);
    }

    Future<?> stop() {
        Set<String> running = running();
        List<Claim> live = claims.stream().filter(claim -> running.contains(claim.id()) && !claim.isSurplus).toList();
        live.forEach(claim -> claim.isStopped = true);
        return Future.join(live.stream().map(this::undeploy).toList());
    }

    /// Gives up what the stored entry had, since another instance has deployed it.
    void onTakenOver() {
        claims.removeIf(claim -> claim.isShared && claim.isStopped);
        Set<String> running = running();
        for (Claim claim : claims) {
            if (claim.isShared && !claim.isSurplus) {
                claim.isSurplus = true;
                if (running.contains(claim.id())) {
                    Future<?> _ = undeploy(claim);
                }
            }
        }
    }

    /// Has Vert.x deploy what is stopped, as soon as it has a quorum.
    void restart() {
        for (Claim claim : List.copyOf(claims)) {
            if (claim.isStopped) {
                claim.isStopped = false;
                String name = claim.deployment.getString(NAME);
                DeploymentOptions options = new DeploymentOptions(claim.deployment.getJsonObject(OPTIONS).copy()).setClassLoader(loader);
                Future<?> _ = vertx.deployVerticle(name, options)
                        .onFailure(e -> Offloaded.LOG.log(Level.ERROR, "cannot deploy the verticle " + name + " again", e));
            }
        }
    }
}
