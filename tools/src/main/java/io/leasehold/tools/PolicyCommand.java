package io.leasehold.tools;

import com.google.common.base.Preconditions;
import com.google.common.collect.ImmutableMap;
import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.PolicyFile;
import io.leasehold.lease.Quota;
import io.leasehold.tools.display.Terminal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// Shows what a policy file allows.
@Command(name = "policy", mixinStandardHelpOptions = true, description = "Checks a policy file, and needs no node.")
final class PolicyCommand {
    private static final String ANY = "*";

    @Spec
    private CommandSpec spec = CommandSpec.create();

    /// @param from the principal of the rule, which may be `*`
    private record Right(String level, String pattern, String from) {
    }

    @Command(name = "check", mixinStandardHelpOptions = true,
            customSynopsis = "leasehold policy check [-hV] [--json] FILE [PRINCIPAL NAME]",
            description = "Reads a policy as a node does, and prints the rights and the quota in effect for each principal. With PRINCIPAL"
                    + " and NAME it prints that principal's level on that name: none, read, write or admin.")
    int check(@Option(names = "--json", description = "prints a JSON object on each line, for programs") boolean json,
            @Parameters(index = "0", paramLabel = "FILE", description = "the policy") Path file,
            @Parameters(index = "1", arity = "0..1", paramLabel = "PRINCIPAL", description = "who asks") @Nullable String principal,
            @Parameters(index = "2", arity = "0..1", paramLabel = "NAME", description = "a structure, or lock/NAME")
                    @Nullable String name) {
        Preconditions.checkArgument(principal == null || name != null, "give a NAME after the PRINCIPAL");
        PolicyFile policy = read(file);
        if (principal != null && name != null) {
            String level = level(policy, principal, name);
            println(json ? Json.of(ImmutableMap.of("principal", principal, "name", name, "level", level,
                    "quota", limits(policy.quota(principal)))) : level);
        } else {
            Map<String, Map<String, String>> grants = policy.grants();
            grants.keySet().forEach(each -> print(each, rights(grants, each), policy.quota(each), json));
            warn(grants);
        }
        return ExitStatus.OK.code;
    }

    private static PolicyFile read(Path file) {
        try {
            return PolicyFile.read(file);
        } catch (IllegalArgumentException e) {
            // The exit status must blame the file, and not the command line.
            throw new IllegalStateException(e.getMessage(), e);
        }
    }

    /// The principal's level of access to a name, found by the same checks of the policy that a node makes.
    private static String level(AccessPolicy policy, String principal, String name) {
        AccessPolicy.Target target = new AccessPolicy.Target(AccessPolicy.Kind.NAMED, name);
        if (policy.allows(principal, target, Set.of(AccessRight.READ, AccessRight.WRITE))) {
            return policy.allowsDestroying(principal, target) ? "admin" : "write";
        }
        return policy.allows(principal, target, Set.of(AccessRight.READ)) ? "read" : "none";
    }

    private static List<Right> rights(Map<String, Map<String, String>> grants, String principal) {
        List<Right> rights = new ArrayList<>();
        Stream.of(principal, ANY).distinct().forEach(from -> grants.getOrDefault(from, Map.of())
                .forEach((pattern, level) -> rights.add(new Right(level, pattern, from))));
        return rights;
    }

    /// Leaves out what is unlimited.
    private static Map<String, Long> limits(Quota quota) {
        Map<String, Long> limits = new LinkedHashMap<>();
        if (quota.memoryBytes() != Quota.UNLIMITED.memoryBytes()) {
            limits.put("memoryBytes", quota.memoryBytes());
        }
        if (quota.sessions() != Quota.UNLIMITED.sessions()) {
            limits.put("sessions", (long) quota.sessions());
        }
        if (quota.leases() != Quota.UNLIMITED.leases()) {
            limits.put("leases", (long) quota.leases());
        }
        return limits;
    }

    private void print(String principal, List<Right> rights, Quota quota, boolean json) {
        Map<String, Long> limits = limits(quota);
        if (json) {
            println(Json.of(ImmutableMap.of("principal", principal, "rights", rights, "quota", limits)));
            return;
        }
        String who = Terminal.quoted(principal) + "\t";
        for (Right right : rights) {
            println(who + right.level() + "\t" + Terminal.quoted(right.pattern()) + (right.from().equals(principal) ? "" : "\t(from *)"));
        }
        println(who + "quota\t" + (limits.isEmpty() ? "unlimited" : limits.entrySet().stream()
                .map(limit -> limit.getKey().equals("memoryBytes") ? "memory=" + size(limit.getValue())
                        : limit.getKey() + "=" + limit.getValue()).collect(Collectors.joining(" "))));
    }

    /// Exact, and as a policy states it.
    private static String size(long bytes) {
        int unit = bytes == 0 ? 0 : Math.min(4, Long.numberOfTrailingZeros(bytes) / 10);
        return (bytes >> (10 * unit)) + List.of("", "k", "m", "g", "t").get(unit);
    }

    /// Points to what is valid, but is often a misspelt principal.
    private void warn(Map<String, Map<String, String>> grants) {
        Set<String> inAnyCase = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        if (grants.values().stream().allMatch(Map::isEmpty)) {
            warn("the file has no rule, so a node refuses every client");
        }
        grants.forEach((principal, own) -> {
            if (own.isEmpty() && !principal.equals(ANY) && !principal.equals(AccessPolicy.NODE_PRINCIPAL)) {
                warn("'" + principal + "' has a quota, but no rule of its own");
            }
            if (!inAnyCase.add(principal)) {
                warn("'" + principal + "' differs from another principal only in letter case");
            }
        });
    }

    private void warn(String text) {
        spec.commandLine().getErr().println("policy check: warning: " + Terminal.harmless(text));
        spec.commandLine().getErr().flush();
    }

    private void println(String line) {
        spec.commandLine().getOut().println(line);
        if (spec.commandLine().getOut().checkError()) {
            throw new UncheckedIOException("the standard output is closed or full", new IOException());
        }
    }
}
