package io.leasehold.tools.dump;

import com.google.common.base.Preconditions;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.structures.Backups;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.StructureInfo;
import io.leasehold.structures.internal.backup.BackupClient;
import io.leasehold.structures.internal.backup.Spool;
import io.leasehold.structures.internal.replicated.protocol.Place;
import io.leasehold.structures.internal.replicated.protocol.Structure;
import io.leasehold.tools.types.Contents;
import io.leasehold.tools.types.Item;
import io.leasehold.tools.types.Types;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The structures of running nodes. Each group is copied as of one moment, and the rest is scanned. What cannot be reached is a gap.
public final class ClientSource implements Dumper.Source {
    /// It outlasts an election.
    private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(10);
    private static final String UNREACHABLE = "unreachable";

    private final Contents.Job job;
    private final Leasehold client;
    private final List<String> names;

    /// @param names empty for all
    public ClientSource(Contents.Job job, List<String> names) {
        this.job = job;
        this.names = names;
        client = job.client();
    }

    @Override
    public void writeTo(Consumer<Item> out, Path scratch) throws IOException {
        List<StructureInfo> found = names.isEmpty() ? all(out) : names.stream().distinct().flatMap(name -> named(name, out)).toList();
        found.stream().filter(info -> info.type().equals(UNREACHABLE))
                .forEach(info -> out.accept(Item.Gap.of(info.name(), "'" + info.name() + "'", "its node does not respond")));
        List<Item.Structure> structures = found.stream().flatMap(info -> Types.of(info).stream()).distinct().toList();
        List<String> replicated = structures.stream().filter(one -> one.replicas() > 0).map(Item.Structure::name).toList();
        if (!replicated.isEmpty()) {
            try (Spool spool = new Spool(scratch)) {
                copy(replicated, spool, out);
            }
        }
        structures.stream().filter(one -> one.replicas() == 0).forEach(structure -> scan(structure, out));
    }

    private List<StructureInfo> all(Consumer<Item> out) {
        List<StructureInfo> all;
        try {
            all = client.list();
        } catch (UnsupportedOperationException e) {
            throw new IllegalArgumentException(e.getMessage() + "; name the structures after the file", e);
        }
        all.stream().filter(info -> info.type().equals("other")).forEach(info -> job.progress().warn("leaves out '" + info.name()
                + "', which is no structure; if it is part of a cluster's, give all nodes of the cluster"));
        Set<List<Object>> own = all.stream().filter(info -> info.replicas() == 0 && !Backups.isOfCluster(info))
                .map(ClientSource::keyOf).collect(Collectors.toSet());
        Predicate<StructureInfo> isHidden = info -> Backups.isOfCluster(info) && Types.of(info).isPresent() && own.contains(keyOf(info));
        all.stream().filter(isHidden).forEach(info -> out.accept(Item.Gap.of("", "the cluster's " + info,
                "this member has a structure of its own by that name; give several members to dump the cluster's")));
        return all.stream().filter(isHidden.negate()).toList();
    }

    /// Memory and locks have names of their own.
    private static List<Object> keyOf(StructureInfo info) {
        return List.of(info.name(), info.kind() == StructureInfo.Kind.MEMORY, info.kind() == StructureInfo.Kind.LOCK);
    }

    /// A structure with its parts.
    private Stream<StructureInfo> named(String name, Consumer<Item> out) {
        try {
            StructureInfo info = require(name);
            Preconditions.checkArgument(info.parts().isEmpty() || !Backups.isOfCluster(info),
                    "a dump cannot hold the %s, whose parts lie on the single nodes of a cluster", info);
            return Stream.concat(Stream.of(info), info.parts().stream().map(this::require));
        } catch (NodeUnavailableException e) {
            out.accept(Item.Gap.of(name, "'" + name + "'", e.getMessage()));
            return Stream.of();
        }
    }

    private StructureInfo require(String name) {
        StructureInfo info = client.describe(name).orElseThrow(() -> NoSuchNameException.of("there is no structure '" + name + "'", null));
        Preconditions.checkArgument(Types.of(info).isPresent() || info.type().equals(UNREACHABLE), "a dump cannot hold the %s", info);
        return info;
    }

    private void copy(List<String> replicated, Spool spool, Consumer<Item> out) throws IOException {
        BackupClient cluster = Backups.of(client, LEADER_TIMEOUT);
        List<Structure> structures = cluster.find(replicated);
        Map<Integer, List<Integer>> slots = structures.stream().flatMap(structure -> structure.places().stream())
                .collect(Collectors.groupingBy(Place::group, TreeMap::new, Collectors.mapping(Place::slot, Collectors.toList())));
        Set<Integer> old = new HashSet<>();
        for (Map.Entry<Integer, List<Integer>> group : slots.entrySet()) {
            if (!cluster.export(group.getKey(), group.getValue(), spool, job.clock(), job.progress()::tick)) {
                old.add(group.getKey());
                job.progress().warn("a member of 0.2.0 leads group " + group.getKey() + ", so its structures are not of one moment");
            }
        }
        for (Structure structure : structures) {
            if (structure.places().stream().map(Place::group).anyMatch(old::contains)) {
                scan(Types.of(structure).orElseThrow(), out);
            } else {
                new SpooledItems(spool, job.progress(), out).write(structure);
            }
        }
    }

    /// A structure of which nothing was read stays out of the dump, or a restore would create it empty.
    private void scan(Item.Structure structure, Consumer<Item> out) {
        AtomicBoolean hasBegun = new AtomicBoolean();
        try {
            structure.contents().dump(job, structure, item -> {
                if (!hasBegun.getAndSet(true) && !(item instanceof Item.Gap)) {
                    out.accept(structure);
                }
                out.accept(item);
            });
            if (!hasBegun.get()) {
                out.accept(structure);
            }
        } catch (NodeUnavailableException | OutcomeUnknownException e) {
            out.accept(Item.Gap.of(structure.name(), (hasBegun.get() ? "part of the " : "the ") + structure, e.getMessage()));
        }
    }
}
