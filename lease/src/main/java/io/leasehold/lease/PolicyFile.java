package io.leasehold.lease;

import com.google.common.base.Preconditions;
import com.google.common.base.Splitter;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.lease.internal.settings.PolicySyntax;
import io.leasehold.rdma.text.ByteSize;
import io.leasehold.rdma.text.Word;
import io.leasehold.rdma.text.WordFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/// The policy that a file states. It refuses whatever no line allows. Immutable.
///
/// ```
/// ops     admin  *
/// shop    write  orders/* stock
/// *       read   public/*
/// shop    quota  memory=512m sessions=20 leases=5000
/// ```
///
/// `read` opens, reads and lists. `write` also creates and changes. `admin` also destroys, and on `leasehold/members` it changes the
/// members of a cluster. In a name, `*` stands for any text; as a principal, it stands for all. A principal has the rights of all lines
/// that match it, and its own quota, or else that of `*`. [AccessPolicy#NODE_PRINCIPAL] needs no line.
///
/// A name that could be meant as something else, such as a second level, a comment or an exception, needs double quotes.
public final class PolicyFile implements AccessPolicy {
    private static final String ANY = "*";
    private static final Set<AccessRight> READ_ONLY = Set.of(AccessRight.READ);

    private final Map<String, List<Rule>> rules = new HashMap<>();
    private final Map<String, Quota> quotas = new HashMap<>();

    /// Each includes the earlier ones.
    private enum Level { READ, WRITE, ADMIN }

    /// @param parts the text between the stars of a pattern
    private record Rule(Level level, List<String> parts) {
        /// A regular expression could backtrack for long on a name that a client has chosen.
        boolean matches(String name) {
            if (parts.size() == 1 || !name.startsWith(parts.getFirst())) {
                return parts.size() == 1 && name.equals(parts.getFirst());
            }
            int at = parts.getFirst().length();
            for (String part : parts.subList(1, parts.size() - 1)) {
                at = name.indexOf(part, at);
                if (at < 0) {
                    return false;
                }
                at += part.length();
            }
            return name.endsWith(parts.getLast()) && name.length() - parts.getLast().length() >= at;
        }
    }

    private PolicyFile() {
    }

    /// Reads a file of up to 1 MiB.
    ///
    /// @throws IllegalArgumentException with file and line, if it is malformed or ambiguous
    /// @throws java.io.UncheckedIOException if it cannot be read
    public static PolicyFile read(Path file) {
        PolicyFile policy = new PolicyFile();
        Map<Integer, Word> limited = new LinkedHashMap<>();
        WordFile.readWords(file, "lines such as `shop write orders/*`", (words, line) -> {
            policy.add(words);
            if (words.get(1).text().equalsIgnoreCase("quota")) {
                limited.put(line, words.getFirst());
            }
        });
        Set<String> inAnyCase = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        inAnyCase.addAll(policy.rules.keySet());
        // Any other quota without a rule is valid, so that deleting a principal's last rule takes effect.
        limited.forEach((line, principal) -> {
            if (!policy.rules.containsKey(principal.text()) && inAnyCase.contains(principal.unquoted())) {
                throw new IllegalArgumentException(file + ", line " + line + ": " + principal.ambiguous(
                        "has this quota but no rule, and differs only in letter case from a principal that has one").getMessage());
            }
        });
        return policy;
    }

    /// What the file states: for each principal that it names, in alphabetical order, the patterns of its own rules with their highest
    /// level, which is `read`, `write` or `admin`. The result is unmodifiable.
    public Map<String, Map<String, String>> grants() {
        Map<String, Map<String, String>> grants = new TreeMap<>();
        quotas.keySet().forEach(principal -> grants.put(principal, Map.of()));
        rules.forEach((principal, own) -> {
            Map<String, String> levels = new TreeMap<>();
            own.stream().sorted(Comparator.comparing(Rule::level))
                    .forEach(rule -> levels.put(String.join(ANY, rule.parts), rule.level.name().toLowerCase(Locale.ROOT)));
            grants.put(principal, Collections.unmodifiableMap(levels));
        });
        return Collections.unmodifiableMap(grants);
    }

    private void add(List<Word> words) {
        Preconditions.checkArgument(words.size() >= 3,
                "expected a principal, then read, write, admin or quota, and then what it applies to");
        words.getFirst().requireName();
        String principal = words.getFirst().text();
        Preconditions.checkArgument(principal.equals(ANY) || !principal.contains(ANY), "a principal is a name, or * alone");
        List<Word> rest = words.subList(2, words.size());
        switch (words.get(1).text().toLowerCase(Locale.ROOT)) {
            case "read" -> allow(principal, Level.READ, rest);
            case "write" -> allow(principal, Level.WRITE, rest);
            case "admin" -> allow(principal, Level.ADMIN, rest);
            case "quota" -> Preconditions.checkArgument(quotas.put(principal, quota(rest)) == null, "%s has a quota already", principal);
            default -> throw new IllegalArgumentException("the second word must be read, write, admin or quota");
        }
    }

    private void allow(String principal, Level level, List<Word> patterns) {
        PolicySyntax.checkNames(patterns);
        for (Word pattern : patterns) {
            rules.computeIfAbsent(principal, _ -> new ArrayList<>()).add(new Rule(level, Splitter.on(ANY).splitToList(pattern.text())));
        }
    }

    private static Quota quota(List<Word> limits) {
        Quota quota = Quota.UNLIMITED;
        Map<String, String> given = new HashMap<>();
        for (Word word : limits) {
            String limit = word.text();
            int equals = limit.indexOf('=');
            String key = limit.substring(0, Math.max(0, equals)).toLowerCase(Locale.ROOT);
            String value = limit.substring(equals + 1);
            Preconditions.checkArgument(given.computeIfAbsent(key, _ -> value).equals(value), "%s has two values; remove one", key);
            quota = switch (key) {
                case "memory" -> new Quota(ByteSize.parse(value, Long.MAX_VALUE), quota.sessions(), quota.leases());
                case "sessions" -> new Quota(quota.memoryBytes(), count(value), quota.leases());
                case "leases" -> new Quota(quota.memoryBytes(), quota.sessions(), count(value));
                default -> throw new IllegalArgumentException("'" + limit + "' is none of memory=SIZE, sessions=N and leases=N");
            };
        }
        return quota;
    }

    private static int count(String text) {
        Preconditions.checkArgument(text.matches("\\d{1,9}"), "'%s' is no number from 0 to 999999999", text);
        return Integer.parseInt(text);
    }

    private Stream<Rule> rulesOf(String principal) {
        return Stream.of(principal, ANY).flatMap(name -> rules.getOrDefault(name, List.of()).stream());
    }

    /// Treats the lock on membership changes as the membership itself, since the holder of that lock can block all such changes.
    private static Target subjectOf(Target target) {
        return target.name().equals(ReservedNames.LOCK_PREFIX + ReservedNames.MEMBERS.name()) ? ReservedNames.MEMBERS : target;
    }

    private boolean has(String principal, Level needed, Target target) {
        String name = ReservedNames.programsName(subjectOf(target));
        return rulesOf(principal).anyMatch(rule -> rule.level.compareTo(needed) >= 0 && rule.matches(name));
    }

    /// Any principal with a rule may allocate memory for its own session, within its quota.
    @Override
    public boolean allows(String principal, Target target, Set<AccessRight> rights) {
        boolean isReserved = subjectOf(target).name().startsWith(ReservedNames.LIBRARY_PREFIX);
        boolean onlyReads = rights.equals(READ_ONLY);
        if (principal.equals(NODE_PRINCIPAL) && (isReserved || onlyReads)) {
            return true;
        }
        return target.kind() == Kind.SESSION ? rulesOf(principal).findAny().isPresent()
                : has(principal, onlyReads ? Level.READ : isReserved ? Level.ADMIN : Level.WRITE, target);
    }

    @Override
    public boolean allowsDestroying(String principal, Target target) {
        return has(principal, Level.ADMIN, target);
    }

    @Override
    public boolean isConcurrent() {
        return true;
    }

    @Override
    public Quota quota(String principal) {
        return quotas.getOrDefault(principal, principal.equals(NODE_PRINCIPAL) ? Quota.UNLIMITED
                : quotas.getOrDefault(ANY, Quota.UNLIMITED));
    }
}
