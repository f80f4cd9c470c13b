package io.leasehold.structures;

import com.google.common.base.Preconditions;
import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.structures.internal.client.cluster.MachineStore;
import io.leasehold.structures.internal.client.cluster.ObjectStore;
import io.leasehold.structures.internal.client.handle.Share;
import io.leasehold.structures.internal.client.machine.VolatileOpening;
import io.leasehold.structures.internal.client.type.Description;
import io.leasehold.structures.internal.client.type.HandleSettings;
import io.leasehold.structures.internal.client.type.Opener;
import io.leasehold.structures.internal.replicated.protocol.Spec;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;

/// Opens a [ReplicatedObject], a [RemoteSortedMap], a [RemotePriorityQueue] or a [RemoteGraph]. Not thread-safe.
///
/// @param <H> the handle
public final class ObjectBuilder<H> {
    private final Leasehold client;
    private final Description wanted;
    private final Function<Share<MachineStore>, H> handle;
    private Opener opener;
    private HandleSettings settings = HandleSettings.of("ObjectBuilder.timeout");
    private boolean isUnreplicated;

    ObjectBuilder(Leasehold client, Description wanted, Function<Share<MachineStore>, H> handle) {
        this.client = client;
        opener = client.opener;
        this.wanted = wanted;
        // This refuses a name that no replicated structure can have.
        Spec _ = wanted.spec();
        this.handle = handle;
    }

    /// See [MapBuilder#replicas].
    public ObjectBuilder<H> replicas(int count) {
        settings = settings.withReplicas(count);
        return this;
    }

    /// See [MapBuilder#replicasOn].
    public ObjectBuilder<H> replicasOn(int... nodes) {
        settings = settings.on(nodes);
        return this;
    }

    /// Has [#open] create it without replicas on durable nodes too, as it does on volatile ones. It is then lost when its node ends. If the
    /// name is that of a replicated one, `open` still opens that.
    public ObjectBuilder<H> unreplicated() {
        isUnreplicated = true;
        opener = opener.withDefaultReplicas(0);
        return this;
    }

    /// Has queries rely on no node's clock. The leader then commits an entry before each, which makes it as slow as a change.
    public ObjectBuilder<H> readsThroughLog() {
        settings = settings.throughLog();
        return this;
    }

    /// Sets how long an operation may take, including its wait for a leader.
    public ObjectBuilder<H> timeout(Duration limit) {
        settings = settings.withTimeout(limit);
        return this;
    }

    ObjectBuilder<H> readingSettings(boolean reads) {
        settings = settings.readingSettings(reads);
        return this;
    }

    /// See [MapBuilder#mustExist].
    public ObjectBuilder<H> mustExist() {
        opener = client.opener.existingOnly();
        return this;
    }

    /// Opens it, and creates it if there is none. Durable nodes create it only after [#replicas], [#replicasOn] or [#unreplicated], or
    /// for a client with [Leasehold.Builder#defaultReplicas]. The client closes the handle unless the caller does so first.
    ///
    /// @throws NoSuchNameException if there is none, and none is to be created
    /// @throws IllegalArgumentException if it exists with another type, codec or number of replicas; or if it is new, and there are too few
    ///         durable nodes, or a node lacks the type or is too old
    public H open() {
        Preconditions.checkArgument(!isUnreplicated || settings.replicas() == 0, "'%s' cannot be both replicated and unreplicated",
                wanted.name());
        if (settings.replicas() > 0) {
            return handle.apply(openAt(opener, false));
        }
        return handle.apply(isUnreplicated || !opener.session().isDurable() ? openAt(opener, true) : openExisting());
    }

    /// As [#open], for a kind that is unreplicated by default on durable nodes too.
    H openLikeMap() {
        return handle.apply(openAt(opener, settings.replicas() == 0));
    }

    /// A program on durable nodes relies on its objects being durable, so none without replicas may arise by default.
    private Share<MachineStore> openExisting() {
        try {
            return openAt(opener, false);
        } catch (NoSuchNameException none) {
            try {
                if (client.describe(wanted.name()).filter(found -> found.description.type().equals(wanted.type())).isEmpty()) {
                    throw none;
                }
            } catch (NodeUnavailableException | AccessDeniedException e) {
                none.addSuppressed(e);
                throw none;
            }
            return openAt(opener.existingOnly(), true);
        }
    }

    private Share<MachineStore> openAt(Opener at, boolean mayLackReplicas) {
        return at.open(wanted, settings, List.of(), (cluster, found) -> new ObjectStore(cluster, found, settings.isOneSided()),
                mayLackReplicas ? new VolatileOpening(at, wanted, settings.timeout()) : null);
    }
}
