package io.leasehold.integration.internal;

import com.google.common.base.Preconditions;
import com.google.common.base.Splitter;
import java.util.List;
import java.util.regex.Pattern;

/// The classes that stored bytes may name. It judges a name before it loads the class. Immutable.
public final class ListedClasses {
    private static final Pattern ENTRY = Pattern.compile("\\p{javaJavaIdentifierPart}+(\\.\\p{javaJavaIdentifierPart}+)*(\\.\\*\\*?)?");

    private final List<String> entries;
    private final ClassLoader loader;

    /// Parses a list of classes, of packages as `shop.*`, and of packages with all below them as `shop.**`.
    public ListedClasses(String list, ClassLoader loader) {
        entries = Splitter.onPattern("[,;\\s]").omitEmptyStrings().splitToList(list);
        entries.forEach(entry -> Preconditions.checkArgument(ENTRY.matcher(entry).matches(),
                "'%s' is none of CLASS, PACKAGE.* and PACKAGE.**", entry));
        this.loader = loader;
    }

    boolean has(String name) {
        int packageEnd = name.lastIndexOf('.') + 1;
        for (String entry : entries) {
            if (entry.endsWith("**") ? name.regionMatches(0, entry, 0, entry.length() - 2)
                    : entry.endsWith("*") ? entry.length() - 1 == packageEnd && name.regionMatches(0, entry, 0, packageEnd)
                    : entry.equals(name)) {
                return true;
            }
        }
        return false;
    }

    public void check(String name) {
        Preconditions.checkArgument(has(name), "%s is not listed in the setting 'classes'", name);
    }

    public Class<?> load(String name) {
        check(name);
        return loadTrusted(name);
    }

    /// Loads a class whose name is a constant, or has been checked.
    public Class<?> loadTrusted(String name) {
        try {
            return Class.forName(name, false, loader);
        } catch (ClassNotFoundException e) {
            throw new IllegalArgumentException("the class loader does not find " + name, e);
        }
    }
}
