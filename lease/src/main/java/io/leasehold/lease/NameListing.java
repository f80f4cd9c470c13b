package io.leasehold.lease;

import io.leasehold.lease.AccessPolicy.Kind;
import io.leasehold.lease.AccessPolicy.Target;
import io.leasehold.lease.internal.protocol.ControlCodec;
import io.leasehold.lease.internal.protocol.ControlMessage.ListNames;
import io.leasehold.lease.internal.protocol.ControlMessage.Names;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Lists the names of a node or a cluster, and tells which of a program's names one at a node stands for.
final class NameListing {
    private static final Pattern CATALOGUE_ENTRY = Pattern.compile(ControlCodec.CATALOGUE_PREFIX + "(heap|named memory)/(.*)",
            Pattern.DOTALL);
    /// A cluster appends the life of a name, and a resize the id of its copy.
    private static final Pattern SUFFIXES = Pattern.compile("(@[0-9a-f]{6,14})?(~[0-9a-f]{6,16})?\\z");

    private NameListing() {
    }

    static List<NameEntry> atNode(SessionCore core) {
        if (!core.listsNames()) {
            throw new UnsupportedOperationException(core.state().node() + " is of version 0.1.0, which cannot list its names");
        }
        List<NameEntry> entries = new ArrayList<>();
        long after = 0;
        do {
            Names page = core.call("list names", new ListNames(after), Names.class);
            entries.addAll(page.entries());
            after = page.next();
        } while (after != 0);
        return entries;
    }

    /// The names in the catalogue. Their sizes leave out the nodes that do not respond.
    static List<NameEntry> inCluster(SessionNodes nodes) {
        List<NameEntry> first = atNode(nodes.at(Catalogue.NODE));
        Map<Target, Long> bytes = new HashMap<>();
        for (int node : nodes.numbers()) {
            try {
                for (NameEntry entry : node == Catalogue.NODE ? first : atNode(nodes.at(node))) {
                    if (entry.name().contains("@")) {
                        bytes.merge(new Target(entry.kind(), withoutSuffixes(entry.name())), entry.bytes(), Long::sum);
                    }
                }
            } catch (NodeUnavailableException _) {
                // The catalogue still has its names.
            }
        }
        return first.stream().flatMap(entry -> catalogued(new Target(entry.kind(), entry.name())).stream())
                .map(target -> new NameEntry(target.kind(), target.name(), bytes.getOrDefault(target, 0L))).toList();
    }

    private static Optional<Target> catalogued(Target target) {
        Matcher entry = CATALOGUE_ENTRY.matcher(target.name());
        return target.kind() == Kind.NAMED && entry.matches()
                ? Optional.of(new Target(entry.group(1).equals("heap") ? Kind.HEAP : Kind.NAMED, entry.group(2))) : Optional.empty();
    }

    private static String withoutSuffixes(String name) {
        return SUFFIXES.matcher(name).replaceFirst("");
    }

    /// The name that a program has given to what a node knows as `target`.
    static String programsName(Target target) {
        return catalogued(target).map(Target::name).orElseGet(() -> withoutSuffixes(target.name()));
    }
}
