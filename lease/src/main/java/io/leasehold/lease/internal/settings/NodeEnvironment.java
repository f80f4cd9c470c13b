package io.leasehold.lease.internal.settings;

import com.google.common.base.Preconditions;
import java.io.File;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/// Takes the options of a node from variables, such as `LEASEHOLD_NODE_MAX_TERM` for `--max-term`.
public final class NodeEnvironment {
    private static final String PREFIX = "LEASEHOLD_NODE_";
    /// Kubernetes sets such variables for each service, and one may be called `leasehold-node`.
    private static final Pattern SERVICE_LINK =
            Pattern.compile(".*_(SERVICE_HOST|SERVICE_PORT\\w*|PORT_\\d+_\\w+)=.*|.*_PORT=(tcp|udp)://.*");

    private NodeEnvironment() {
    }

    /// Returns a command line in which the variables override a settings file, and `arguments` override them. An empty one is not set.
    ///
    /// @throws IllegalArgumentException if a variable with our prefix names no option, or has an ambiguous value
    public static List<String> before(List<String> arguments, Map<String, String> environment) {
        Map<NodeFlag, String> options = new EnumMap<>(NodeFlag.class);
        environment.forEach((name, value) -> {
            if (name.startsWith(PREFIX) && !value.isBlank() && !SERVICE_LINK.matcher(name + "=" + value).matches()) {
                NodeFlag flag = NodeFlag.of("--" + name.substring(PREFIX.length()).toLowerCase(Locale.ROOT).replace('_', '-'))
                        .orElseThrow(() -> new IllegalArgumentException("the variable " + name + " names no option"));
                Preconditions.checkArgument(options.computeIfAbsent(flag, _ -> value.strip()).equals(value.strip()),
                        "two variables give %s different values; remove one of them", flag.option());
            }
        });
        List<String> given = NodeFlag.split(arguments);
        Map<NodeFlag, String> later = new EnumMap<>(NodeFlag.class);
        for (int i = 0; i + 1 < given.size(); i++) {
            String value = given.get(i + 1);
            NodeFlag.of(given.get(i)).filter(flag -> flag != NodeFlag.SETTINGS).ifPresent(flag -> later.put(flag, value));
        }
        NodeFlag.yieldPort(options, later);
        options.keySet().removeAll(later.keySet());
        List<String> all = new ArrayList<>();
        options.forEach((flag, value) -> all.addAll(wordsOf(flag, value)));
        all.addAll(arguments);
        return all;
    }

    private static List<String> wordsOf(NodeFlag flag, String value) {
        if (flag.takesAnyText() && !SettingsFile.isLiteral(flag, value)) {
            throw ambiguous(flag, value);
        }
        if (flag.takesValue()) {
            return List.of(flag.option() + "=" + value);
        }
        Preconditions.checkArgument(value.matches("(?i)true|false"), "the variable %s%s is neither true nor false", PREFIX, flag.name());
        return Boolean.parseBoolean(value) ? List.of(flag.option()) : List.of();
    }

    /// To drop quotes or a comment would give the variable another meaning than it has in 0.4.0, and so move a node to another directory or
    /// cluster with each upgrade and rollback. The value is not shown, since a key may have been given in place of its file.
    private static IllegalArgumentException ambiguous(NodeFlag flag, String value) {
        File literal = new File(value).getAbsoluteFile();
        String stray = flag == NodeFlag.DATA && StrayData.holdsData(literal)
                ? ". " + literal + " holds the data of a node, so first move that to the directory that you mean" : "";
        return new IllegalArgumentException("the variable " + PREFIX + flag.name() + " has quotes, a comment, ~, an unexpanded variable or"
                + " a stray character; write the bare value (if it is meant as it stands, give it by " + flag.option() + ")" + stray);
    }
}
