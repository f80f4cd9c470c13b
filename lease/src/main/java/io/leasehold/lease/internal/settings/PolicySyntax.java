package io.leasehold.lease.internal.settings;

import io.leasehold.rdma.text.Word;
import java.util.List;
import java.util.regex.Pattern;

/// Refuses the names of a rule that their writer may have meant as something else, since each would be granted.
public final class PolicySyntax {
    private static final Pattern LEVEL = Pattern.compile("(?i)read|write|admin|quota|read[-_]?only|read[-_/+]?write|ro|rw");
    private static final Pattern EXCEPTION = Pattern.compile("(?i)except|excluding|exclude|but|not|no|none|deny|without|minus");
    private static final Pattern LIMIT = Pattern.compile("(?i)(memory|sessions|leases)=\\d.*");
    private static final Pattern OTHER_WILDCARD = Pattern.compile("[?\\u2217\\uFF0A]|\\[\\w-\\w|\\\\\\*|\\*\\$$");

    private PolicySyntax() {
    }

    /// Throws an [IllegalArgumentException] that names the first ambiguous word.
    public static void checkNames(List<Word> names) {
        boolean closesComment = names.stream().anyMatch(name -> name.unquoted().endsWith("*/"));
        for (int i = 0; i < names.size(); i++) {
            Word name = names.get(i);
            String unquoted = name.unquoted();
            name.requireName();
            // A keyword at the end of a line applies to nothing, so there it is a name.
            boolean isLast = i == names.size() - 1;
            if (!isLast && LEVEL.matcher(unquoted).matches()) {
                throw name.ambiguous("looks like a second level; give each rule a line of its own");
            }
            if (!isLast && EXCEPTION.matcher(unquoted).matches()) {
                throw name.ambiguous("looks like an exception, and there are none; leave out what is not allowed");
            }
            if (LIMIT.matcher(unquoted).matches()) {
                throw name.ambiguous("looks like a limit; give a quota a line of its own");
            }
            if (closesComment && unquoted.startsWith("/*")) {
                throw name.ambiguous("looks like a comment; begin one with a blank and #");
            }
            if (OTHER_WILDCARD.matcher(unquoted).find()) {
                throw name.ambiguous("looks like a pattern, but * is the only wildcard");
            }
            if (i > 0 && unquoted.equals("*") && !names.get(i - 1).text().contains("*")) {
                throw name.ambiguous("is a * by itself, which grants all names; join it to the name before it, or remove that name");
            }
        }
    }
}
