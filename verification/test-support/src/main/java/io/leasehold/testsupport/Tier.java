package io.leasehold.testsupport;

/// How much a run of the tests does. The system property `leasehold.tier` is `quick` or `long`; without it, tests run at their full counts.
public final class Tier {
    /// The seed of a quick run; the system property `leasehold.seed` sets another.
    public static final long QUICK_SEED = Long.getLong("leasehold.seed", 7471);

    static final String PROPERTY = "leasehold.tier";
    static final String NAME = System.getProperty(PROPERTY, "long");
    /// The system property `leasehold.tests` chooses by the tag `system`.
    private static final String TESTS = System.getProperty("leasehold.tests", "all");

    /// The category that stands for the tag `long` in JUnit 4.
    public interface LongTests {
    }

    /// The category that stands for the tag `system` in JUnit 4.
    public interface SystemTests {
    }

    private Tier() {
    }

    /// Whether tests run at small counts and from a fixed seed.
    public static boolean isQuick() {
        return switch (NAME) {
            case "quick" -> true;
            case "long" -> false;
            default -> throw new IllegalArgumentException(PROPERTY + " is '" + NAME + "', and must be quick or long");
        };
    }

    /// Whether this run takes the system tests, or else the basic ones.
    public static boolean takes(boolean isSystemTest) {
        return switch (TESTS) {
            case "basic" -> !isSystemTest;
            case "system" -> isSystemTest;
            case "all" -> true;
            default -> throw new IllegalArgumentException("leasehold.tests is '" + TESTS + "', and must be basic, system or all");
        };
    }

    /// Fails a basic test that needs this system package, also on a machine which has it.
    public static void needsPackage(String name) {
        if (!takes(true)) {
            throw new IllegalStateException("a test that needs " + name + " must have the tag `system`");
        }
    }

    /// Returns the count, duration or list of cases for the tier of this run.
    public static <T> T of(T quick, T full) {
        return isQuick() ? quick : full;
    }
}
