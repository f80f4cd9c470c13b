package io.leasehold.lease.internal.membership;

import com.google.common.base.Splitter;
import io.leasehold.lease.ClusterMember;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// What the [Summariser] has seen of all nodes, as a line under [#NAME]:
///
/// ```
/// leasehold-summary-1 NUMBER:EPOCH NUMBER:EPOCH? ...
/// ```
/// EPOCH is hexadecimal, and `?` marks a suspect. The line has no heartbeats, so it changes only when the membership does.
public record Summary(List<Node> nodes) {
    public static final String NAME = "summary";

    private static final String FORMAT = "leasehold-summary-1";
    private static final int NODES_MAX = 1024;
    private static final Pattern NODE = Pattern.compile("([0-9]{1,4}):([0-9a-f]{1,16})(\\??)");

    /// One run of one node.
    public record Node(int number, long epoch, boolean isSuspect) {
    }

    static Summary of(List<ClusterMember> members) {
        return new Summary(members.stream().map(member -> new Node(member.number(), member.epoch(), member.isSuspect())).toList());
    }

    public byte[] encode() {
        return nodes.stream().map(node -> " " + node.number + ":" + Long.toHexString(node.epoch) + (node.isSuspect ? "?" : ""))
                .collect(Collectors.joining("", FORMAT, "")).getBytes(StandardCharsets.UTF_8);
    }

    /// Returns `null` for anything that [#encode] cannot have written.
    public static @Nullable Summary decode(byte @Nullable [] bytes) {
        List<String> fields = Splitter.on(' ').splitToList(bytes == null ? "" : new String(bytes, StandardCharsets.UTF_8));
        if (!fields.getFirst().equals(FORMAT) || fields.size() > 1 + NODES_MAX) {
            return null;
        }
        List<Node> nodes = new ArrayList<>();
        for (String field : fields.subList(1, fields.size())) {
            Matcher node = NODE.matcher(field);
            if (!node.matches() || Integer.parseInt(node.group(1)) >= NODES_MAX) {
                return null;
            }
            nodes.add(new Node(Integer.parseInt(node.group(1)), Long.parseUnsignedLong(node.group(2), 16), !node.group(3).isEmpty()));
        }
        return new Summary(List.copyOf(nodes));
    }
}
